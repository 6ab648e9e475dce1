#include "kernel/data/plot.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <numeric>
#include <ranges>
#include <unordered_map>

#include "kernel/data/grid.h"
#include "kernel/data/plot_scale.h"
#include "kernel/data/rows.h"

namespace m31::data {

namespace {

constexpr std::string_view kinds[] = {"bar", "plot", "line", "scatter", "hist", "timeline", "box", "heatmap"};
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
  if (kind == PlotKind::box) {
    if (made.y.size() < box_outliers) made.y.clear();
    made.x.clear();
    made.labels.clear();
  }
  if (made.x.empty() && kind != PlotKind::timeline)
    for (std::size_t i = 0; i < made.y.size(); ++i) made.x.push_back(static_cast<double>(i));
  const std::size_t count = std::min(made.x.size(), made.y.size());
  made.x.resize(count);
  made.y.resize(count);
  if (!made.labels.empty() || kind == PlotKind::bar || kind == PlotKind::timeline || kind == PlotKind::heatmap) made.labels.resize(count);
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

// Points without an x come last, so they leave no gap in the line.
void order_by_x(PlotSeries& series) {
  std::vector<std::size_t> order(series.y.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t i) { return std::isnan(series.x[i]) ? std::numeric_limits<double>::infinity() : series.x[i]; });
  for (std::vector<double>* const column : {&series.x, &series.y, &series.errors}) {
    const std::vector<double> before = *column;
    for (std::size_t i = 0; i < before.size(); ++i) (*column)[i] = before[order[i]];
  }
}

// Returns the least-squares line, which has no points unless there are two different x values. It has many points,
// because it is curved on a logarithmic axis.
PlotSeries fitted_line(const PlotSeries& series, Axis axis) {
  constexpr int steps = 48;
  Range xs{.axis = axis};
  double count = 0, mean_x = 0, mean_y = 0, xx = 0, xy = 0;
  for (std::size_t i = 0; i < series.y.size(); ++i) {
    const double x = series.x[i], y = series.y[i], dx = x - mean_x;
    if (!std::isfinite(x) || !std::isfinite(y)) continue;
    xs.add(x);
    count += 1;
    mean_x += dx / count;
    mean_y += (y - mean_y) / count;
    xx += dx * (x - mean_x);
    xy += dx * (y - mean_y);
  }
  PlotSeries line;
  const std::string name = series.name.substr(series.name.find('\x1f') + 1);
  if (series.y.empty()) return line;
  line.name = name.empty() ? "" : name + ": ";
  if (xx == 0 || xs.is_empty() || !std::isfinite(xx + xy)) {
    line.name += "no line can be fitted";
    return line;
  }
  const double slope = xy / xx, intercept = mean_y - slope * mean_x;
  line.name += axis == Axis::time ? "y changes by " + number_text(slope * 86'400) + " per day"
                                  : "y = " + number_text(slope) + (intercept < 0 ? " x - " : " x + ") + number_text(std::abs(intercept));
  for (int i = 0; i <= steps; ++i) {
    const double part = static_cast<double>(i) / steps;
    line.x.push_back(axis == Axis::log ? xs.low * std::pow(xs.high / xs.low, part) : std::lerp(xs.low, xs.high, part));
    line.y.push_back(mean_y + slope * (line.x.back() - mean_x));
  }
  return line;
}

// Returns the numbers of the last word such as " y=0,40".
std::vector<double> numbers_of_option(std::string_view words, std::string_view name) {
  std::vector<double> all;
  const std::size_t at = words.rfind(name);
  if (at == std::string_view::npos) return all;
  const std::string_view list = words.substr(at + name.size());
  for (const auto each : std::views::split(list.substr(0, list.find(' ')), ','))
    std::from_chars(each.data(), each.data() + each.size(), all.emplace_back(NAN));
  return all;
}

Bounds bounds_of_option(std::string_view words, std::string_view name) {
  std::vector<double> ends = numbers_of_option(words, name);
  ends.resize(2, NAN);
  std::ranges::replace_if(ends, [](double end) { return std::isinf(end); }, NAN);
  return {ends[0], ends[1]};
}

// A point that was moved to the edge would show a wrong value.
void leave_out_beyond_limits(Plot& plot) {
  const auto is_beyond = [](double value, Bounds limits) { return value < limits.low || value > limits.high; };
  const auto is_outside = [&](const PlotSeries& each, std::size_t i) { return is_beyond(each.x[i], plot.x_limits) || is_beyond(each.y[i], plot.y_limits); };
  for (PlotSeries& each : plot.fits)
    for (std::size_t i = 0; i < each.y.size(); ++i)
      if (is_outside(each, i)) each.y[i] = NAN;
  std::size_t lost = 0;
  for (PlotSeries& each : plot.series) {
    PlotSeries kept{each.name};
    for (std::size_t i = 0; i < each.y.size(); ++i) {
      const bool is_lost = is_outside(each, i);
      lost += is_lost;
      if (is_lost && plot.kind == PlotKind::scatter && each.labels.empty()) continue;
      kept.x.push_back(each.x[i]);
      kept.y.push_back(is_lost ? NAN : each.y[i]);
      if (!each.errors.empty()) kept.errors.push_back(each.errors[i]);
    }
    kept.labels = std::move(each.labels);
    each = std::move(kept);
  }
  if (lost > 0) plot.note += std::string(plot.note.empty() ? "" : "; ") + "outside the limits: " + grouped(lost);
}

// The name of each series begins with that of its panel, and each panel has the same series.
void divide_into_panels(Plot& plot) {
  constexpr std::size_t panels_max = 24;
  Plot empty = plot;
  empty.series = empty.fits = {};
  empty.note = "";
  for (std::size_t s = 0; s < plot.series.size(); ++s) {
    const std::string& name = plot.series[s].name;
    const std::size_t end = std::min(name.find('\x1f'), name.size());
    if (plot.panels.empty() || plot.panels.back().title != name.substr(0, end)) {
      if (plot.panels.size() == panels_max) break;
      plot.panels.emplace_back(empty).title = name.substr(0, end);
    }
    Plot& panel = plot.panels.back();
    panel.series.emplace_back(plot.series[s]).name = name.substr(std::min(end + 1, name.size()));
    if (s < plot.fits.size()) panel.fits.push_back(plot.fits[s]);
  }
  Range xs, ys;
  for (const Plot& panel : plot.panels) {
    const Range own_x = x_range(panel, SIZE_MAX), own_y = y_range(panel, SIZE_MAX);
    for (const double end : {own_x.low, own_x.high}) xs.add(end);
    for (const double end : {own_y.low, own_y.high}) ys.add(end);
  }
  for (Plot& panel : plot.panels) panel.x_shared = {xs.low, xs.high}, panel.y_shared = {ys.low, ys.high};
}

// The words behind the kind (share/m31/shown.m31).
void apply_options(Plot& plot, std::string_view words) {
  plot.is_stacked = plot.kind == PlotKind::bar && words.contains(" stacked");
  plot.has_dates = words.contains(" dates");
  for (PlotSeries& each : plot.series) std::ranges::transform(each.labels, each.labels.begin(), with_visible_ends);
  plot.x_limits = bounds_of_option(words, " x=");
  plot.y_limits = bounds_of_option(words, " y=");
  for (const double color : numbers_of_option(words, " colors=")) plot.colors.push_back(color > 0 && color < cells_max ? static_cast<std::size_t>(color) : 0);
  if (plot.kind == PlotKind::plot && words.contains(' ')) plot.kind = PlotKind::line;
  plot.x_axis = words.contains(" time") ? Axis::time : words.contains(" logX") ? Axis::log : Axis::linear;
  plot.y_axis = words.contains(" logY") ? Axis::log : Axis::linear;
  if (const std::size_t half = plot.series.size() / 2; words.contains(" errors")) {
    for (std::size_t i = 0; i < half; ++i) (plot.series[i].errors = plot.series[half + i].y).resize(plot.series[i].y.size());
    plot.series.resize(half);
  }
  if (plot.kind == PlotKind::bar || plot.kind == PlotKind::hist || plot.kind == PlotKind::box || plot.kind == PlotKind::heatmap) return;
  if (words.contains(" ordered") && !plot.has_places()) std::ranges::for_each(plot.series, order_by_x);
  if (words.contains(" fit"))
    for (const PlotSeries& each : plot.series) plot.fits.push_back(fitted_line(each, plot.x_axis));
  if (plot.y_axis == Axis::log)
    for (PlotSeries& each : plot.fits) std::ranges::replace_if(each.y, [](double y) { return y <= 0; }, std::numeric_limits<double>::quiet_NaN());
  std::size_t lost = 0;
  for (PlotSeries& each : plot.series)
    for (std::size_t i = 0; i < each.y.size(); ++i)
      if ((plot.x_axis == Axis::log && each.x[i] <= 0) || (plot.y_axis == Axis::log && each.y[i] <= 0)) {
        each.y[i] = std::numeric_limits<double>::quiet_NaN();
        ++lost;
      }
  if (lost > 0) plot.note += "not above 0, and so not on a log axis: " + std::to_string(lost);
  if (plot.kind != PlotKind::timeline && (words.contains(" x=") || words.contains(" y="))) leave_out_beyond_limits(plot);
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

bool is_drawable_box(const PlotSeries& series) {
  return series.y.size() >= box_outliers && std::ranges::all_of(series.y, [](double y) { return std::isfinite(y); });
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
  if (words.contains(" facets")) divide_into_panels(made);
  return made;
}

}  // namespace m31::data
