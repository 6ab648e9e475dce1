#include "kernel/data/plot.h"

#include <algorithm>
#include <limits>
#include <unordered_map>

#include "kernel/data/rows.h"

namespace m31::data {

namespace {

constexpr std::string_view kinds[] = {"bar", "plot", "line", "scatter", "hist", "timeline"};
constexpr std::int64_t cells_max = 1'000;

std::size_t cells(const Datum& number) { return static_cast<std::size_t>(std::clamp<std::int64_t>(number.integer, 0, cells_max)); }

std::vector<double> numbers(const Datum& list) {
  std::vector<double> all;
  all.reserve(list.items.size());
  for (const Datum& each : list.items) all.push_back(each.real);
  return all;
}

PlotSeries series_of(const Datum& record, PlotKind kind) {
  PlotSeries made{std::string(record.items[0].text.view()), {}, numbers(record.items[2]), numbers(record.items[3])};
  for (const Datum& each : record.items[1].items) made.labels.emplace_back(each.text.view());
  if (kind == PlotKind::hist) {
    made.y.resize(std::min(made.y.size(), made.x.empty() ? 0 : made.x.size() - 1));
    if (!made.x.empty()) made.x.resize(made.y.size() + 1);
    made.labels.clear();
    return made;
  }
  if (made.x.empty() && kind != PlotKind::timeline)
    for (std::size_t i = 0; i < made.y.size(); ++i) made.x.push_back(static_cast<double>(i));
  const std::size_t count = std::min(made.x.size(), made.y.size());
  made.x.resize(count);
  made.y.resize(count);
  if (!made.labels.empty() || kind == PlotKind::bar || kind == PlotKind::timeline) made.labels.resize(count);
  return made;
}

// Series may name their places in different orders: one order serves all, that of first appearance.
void align(Plot& plot) {
  std::vector<std::string> places;
  std::unordered_map<std::string_view, std::size_t> place_of;
  for (const PlotSeries& each : plot.series)
    for (const std::string& label : each.labels)
      if (place_of.try_emplace(label, places.size()).second) places.push_back(label);
  std::vector<PlotSeries> aligned;
  for (const PlotSeries& each : plot.series) {
    PlotSeries& moved = aligned.emplace_back(each.name, places, std::vector<double>(), std::vector<double>(places.size(), std::numeric_limits<double>::quiet_NaN()));
    for (std::size_t i = 0; i < places.size(); ++i) moved.x.push_back(static_cast<double>(i));
    for (std::size_t i = 0; i < each.labels.size(); ++i) moved.y[place_of.find(each.labels[i])->second] = each.y[i];
  }
  plot.series = std::move(aligned);
}

// The attachment of a plot of rows (attachment.h) holds the names of its two columns, separated by a tab.
void name_axes(Plot& plot, std::string_view attachment) {
  if (plot.kind == PlotKind::hist) plot.y_name = "count";
  const std::size_t tab = attachment.find('\t');
  if (tab == std::string_view::npos) return;
  plot.x_name = attachment.substr(0, tab);
  plot.y_name = attachment.substr(tab + 1);
}

// The words behind the kind (share/m31/shown.m31).
void apply_options(Plot& plot, std::string_view words) {
  if (plot.kind == PlotKind::plot && words.contains(' ')) plot.kind = PlotKind::line;
  plot.x_axis = words.contains(" time") ? Axis::time : words.contains(" logX") ? Axis::log : Axis::linear;
  plot.y_axis = words.contains(" logY") ? Axis::log : Axis::linear;
  if (const std::size_t half = plot.series.size() / 2; words.contains(" errors")) {
    for (std::size_t i = 0; i < half; ++i) (plot.series[i].errors = plot.series[half + i].y).resize(plot.series[i].y.size());
    plot.series.resize(half);
  }
  if (plot.kind == PlotKind::bar || plot.kind == PlotKind::hist) return;
  std::size_t lost = 0;
  for (PlotSeries& each : plot.series)
    for (std::size_t i = 0; i < each.y.size(); ++i)
      if ((plot.x_axis == Axis::log && each.x[i] <= 0) || (plot.y_axis == Axis::log && each.y[i] <= 0)) {
        each.y[i] = std::numeric_limits<double>::quiet_NaN();
        ++lost;
      }
  if (lost > 0) plot.note += "not above 0, and so not on a log axis: " + std::to_string(lost);
}

}  // namespace

bool Plot::has_places() const {
  return kind == PlotKind::bar || (kind != PlotKind::timeline && std::any_of(series.begin(), series.end(), [](const PlotSeries& each) { return !each.labels.empty(); }));
}

std::size_t Plot::place_count() const {
  std::size_t count = 0;
  for (const PlotSeries& each : series) count = std::max(count, each.labels.size());
  return count;
}

const std::string& Plot::place(std::size_t i) const {
  return std::find_if(series.begin(), series.end(), [&](const PlotSeries& each) { return i < each.labels.size(); })->labels[i];
}

bool is_plot(const types::Type* type) {
  return type->kind == types::TypeKind::named && type->decl->name == "Plot" && type->decl->module == "shown";
}

std::optional<Plot> plot_of(const types::Type* type, const Datum& value) {
  const Typed whole = unboxed({type, &value});
  if (!is_plot(whole.type) || whole.value->kind != DatumKind::items || whole.value->items.size() != 8) return std::nullopt;
  const std::vector<Datum>& parts = whole.value->items;
  const std::string_view words = parts[0].text.view();
  const auto* const kind = std::ranges::find(kinds, words.substr(0, words.find(' ')));
  if (kind == std::end(kinds)) return std::nullopt;
  Plot made{.kind = static_cast<PlotKind>(kind - kinds), .title = std::string(parts[1].text.view()), .x_label = std::string(parts[2].text.view()),
            .y_label = std::string(parts[3].text.view()), .note = std::string(parts[6].text.view()), .width_cells = cells(parts[4]),
            .height_cells = cells(parts[5]), .series = {}};
  for (const Datum& each : parts[7].items) made.series.push_back(series_of(each, made.kind));
  if (made.has_places() && made.series.size() > 1) align(made);
  name_axes(made, whole.value->text.view());
  apply_options(made, words);
  return made;
}

}  // namespace m31::data
