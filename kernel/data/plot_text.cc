#include "kernel/data/plot_text.h"

#include <algorithm>

#include "kernel/data/plot_heatmap.h"
#include "kernel/data/rows.h"
#include "kernel/data/text_canvas.h"
#include "kernel/data/width.h"

namespace m31::data {

namespace {

constexpr std::size_t drawn_bars_max = 1'000, drawn_lanes_max = 100, drawn_series_max = 20, area_max = 160;

class Drawing {
 public:
  Drawing(const Plot& plot, const TextDrawing& options) : plot_(plot), options_(options) {}

  std::string run() {
    if (!plot_.title.empty()) out_ += (options_.color ? "\x1b[1m" : "") + without_controls(plot_.title) + (options_.color ? "\x1b[0m" : "") + "\n";
    bool is_empty = true;
    for (const PlotSeries& each : plot_.series) is_empty &= each.y.empty();
    if (is_empty) {
      out_ += "nothing to draw\n";
    } else if (!plot_.panels.empty()) {
      panels();
    } else {
      switch (plot_.kind) {
        case PlotKind::bar: case PlotKind::hist: bars(); break;
        case PlotKind::plot: points_in_order(); break;
        case PlotKind::line: case PlotKind::scatter: curves(); break;
        case PlotKind::timeline: lanes(); break;
        case PlotKind::box: boxes(); break;
        case PlotKind::heatmap: out_ += Heatmap(plot_).text(options_); break;
      }
    }
    if (!plot_.note.empty()) out_ += without_controls(plot_.note) + "\n";
    return std::move(out_);
  }

 private:
  // Side by side, they would be too narrow for their labels.
  void panels() {
    for (Plot panel : plot_.panels) {
      if (panel.height_cells == 0) panel.height_cells = 8;
      out_ += (out_.empty() ? "" : "\n") + Drawing(panel, options_).run();
    }
  }

  std::string name_of(std::size_t series) const {
    const std::string name = without_controls(plot_.series[series].name);
    return name.empty() ? "series " + std::to_string(series + 1) : name;
  }
  std::size_t label_columns_max() const { return std::max<std::size_t>(options_.columns / 3, 12); }
  std::size_t series_count() const { return std::min(plot_.series.size(), drawn_series_max); }

  void line(std::string text) {
    while (text.ends_with(' ')) text.pop_back();
    out_ += text + "\n";
  }
  void left_out(std::size_t count, const char* what) {
    if (count > 0) out_ += "... " + grouped(count) + " more " + what + "\n";
  }

  // ---- bars and bins

  std::string bin(const PlotSeries& series, std::size_t i) const {
    const double step = series.x[i + 1] - series.x[i];
    return tick_text(series.x[i], step) + " – " + tick_text(series.x[i + 1], step);
  }

  void bars() {
    const bool is_hist = plot_.kind == PlotKind::hist;
    const std::size_t count = series_count();
    std::size_t places = 0, wide = 0, name_wide = 0, value_wide = 0;
    for (std::size_t s = 0; s < count; ++s) places = std::max(places, plot_.series[s].y.size());
    const std::size_t drawn = std::min(places, drawn_bars_max / (plot_.is_stacked ? 1 : count));
    std::vector<std::string> labels(drawn);
    for (std::size_t i = 0; i < drawn; ++i) {
      labels[i] = is_hist ? (i + 1 < plot_.series[0].x.size() ? bin(plot_.series[0], i) : "") : without_controls(plot_.place(i));
      wide = std::max(wide, std::min(display_width(labels[i]), label_columns_max()));
    }
    for (std::size_t s = 0; s < count; ++s) {
      if (count > 1 && !plot_.is_stacked) name_wide = std::max(name_wide, std::min(display_width(name_of(s)), label_columns_max()));
      for (std::size_t i = 0; i < std::min(drawn, plot_.series[s].y.size()); ++i) value_wide = std::max(value_wide, number_text(plot_.series[s].y[i]).size());
    }
    Range range = y_range(plot_, series_count());
    if (range.is_empty()) range = {0, 0};
    const std::size_t beside = wide + 3 + value_wide + (count > 1 ? name_wide + 2 : 0);
    const std::size_t likes = std::min(options_.columns / 2, options_.columns - std::min(options_.columns, beside));
    const std::size_t area = plot_.width_cells ? plot_.width_cells : std::clamp<std::size_t>(likes, 4, area_max);
    std::size_t left = 0;
    if (range.low < 0) left = std::clamp<std::size_t>(static_cast<std::size_t>(std::lround(static_cast<double>(area) * scale_of(range, 5, false).part(0))), 1, area);
    if (!plot_.x_label.empty() || !plot_.y_label.empty()) {
      wide = std::max(wide, std::min(display_width(plot_.x_label), label_columns_max()));
      line(padded(without_controls(plot_.x_label), wide) + "  " + (name_wide > 0 ? std::string(name_wide + 2, ' ') : "") + without_controls(plot_.y_label));
    }
    for (std::size_t i = 0; plot_.is_stacked && i < drawn; ++i) line(padded(labels[i], wide) + "  " + stack(i, range, area));
    if (plot_.is_stacked) legend(fill_of);
    for (std::size_t i = 0; !plot_.is_stacked && i < drawn; ++i)
      for (std::size_t s = 0; s < count; ++s) {
        if (i >= plot_.series[s].y.size()) continue;
        const double value = plot_.series[s].y[i];
        std::string row = padded(s == 0 ? labels[i] : "", wide, is_hist) + "  ";
        if (count > 1) row += padded(name_of(s), name_wide) + "  ";
        const bool is_log = plot_.y_axis == Axis::log;
        const std::string error = plot_.series[s].errors.empty() ? "" : " ± " + number_text(plot_.series[s].errors[i]);
        if (!is_log) row += in_color(negative_part(std::max(value, range.low), range, left), plot_.color_of(s), options_.color);
        if (left > 0) row += "│";
        row += in_color(is_log ? positive_part(scale_of(range, 1, true).part(value), {0, 1}, area) : positive_part(value, range, area - left), plot_.color_of(s), options_.color);
        out_ += row + " " + (count > 1 && std::isnan(value) ? "–" : number_text(value) + error) + "\n";   // most likely there is none

      }
    left_out(places - drawn, is_hist ? "bins" : "bars");
    if (!plot_.is_stacked) left_out(plot_.series.size() - count, "series");
  }

  static const char* fill_of(std::size_t color) {
    constexpr const char* fills[] = {"█", "░", "▓", "▒", "#", "=", "+", "o", "*"};
    return fills[color % std::size(fills)];
  }
  // Returns the parts of one bar, and their total.
  std::string stack(std::size_t place, const Range& range, std::size_t columns) const {
    const auto column_of = [&](double value) { return std::lround(Scale{range.low, range.high}.part(value) * static_cast<double>(columns)); };
    std::vector<std::string> cells(columns, " ");
    double total = 0;
    long end = column_of(0);
    for (std::size_t s = 0; s < series_count(); ++s) {
      const double value = place < plot_.series[s].y.size() ? plot_.series[s].y[place] : NAN;
      if (!std::isfinite(value)) continue;
      const double base = base_of_bar(plot_, s, place);
      const long from = column_of(std::min(base, base + value)), to = column_of(std::max(base, base + value));
      std::fill(cells.begin() + from, cells.begin() + to, in_color(fill_of(plot_.color_of(s)), plot_.color_of(s), options_.color));
      end = std::max(end, to);
      total += value;
    }
    std::string text;
    for (long i = 0; i < end; ++i) text += cells[static_cast<std::size_t>(i)];
    return text + " " + number_text(total);
  }

  static std::string blocks(std::size_t count) {
    std::string text;
    for (; count > 0; --count) text += "█";
    return text;
  }
  static std::string negative_part(double value, const Range& range, std::size_t columns) {
    const auto halves = std::isfinite(value) && value < 0 ? static_cast<std::size_t>(std::lround(value / range.low * static_cast<double>(columns) * 2)) : 0;
    return std::string(columns - (halves + 1) / 2, ' ') + (halves % 2 ? "▐" : "") + blocks(halves / 2);
  }
  static std::string positive_part(double value, const Range& range, std::size_t columns) {
    constexpr const char* parts[] = {"", "▏", "▎", "▍", "▌", "▋", "▊", "▉"};
    if (!std::isfinite(value) || value <= 0) return {};
    const auto eighths = static_cast<std::size_t>(std::lround(Scale{std::max(range.low, 0.0), range.high}.part(value) * static_cast<double>(columns) * 8));
    return blocks(eighths / 8) + parts[eighths % 8];
  }

  // ---- one column for each number

  void points_in_order() {
    const std::size_t rows = plot_.height_cells ? plot_.height_cells : 12;
    const Range range = y_range(plot_, series_count());
    const auto label = [](double value) {
      const std::string exact = show(types::basic(types::TypeKind::float_), {.kind = DatumKind::real, .real = value});
      return exact.size() <= 10 ? exact : number_text(value);
    };
    const std::string low = range.is_empty() ? "" : label(range.low), high = range.is_empty() ? "" : label(range.high);
    const std::size_t wide = std::max(low.size(), high.size());
    const std::size_t likes = std::min(options_.columns - std::min(options_.columns, wide + 2), area_max);
    const std::size_t columns_max = plot_.width_cells ? plot_.width_cells : std::max<std::size_t>(likes, 10);
    std::size_t count = 0;
    for (std::size_t s = 0; s < series_count(); ++s) count = std::max(count, plot_.series[s].y.size());
    const std::size_t columns = std::min(count, columns_max);
    constexpr std::size_t nothing = SIZE_MAX;
    std::vector<std::size_t> cells(rows * columns, nothing);
    for (std::size_t s = 0; s < series_count(); ++s)
      for (std::size_t i = 0; i < plot_.series[s].y.size(); ++i) {
        const double y = plot_.series[s].y[i];
        if (!std::isfinite(y)) continue;
        const double part = range.high == range.low ? 0 : (y / 2 - range.low / 2) / (range.high / 2 - range.low / 2);
        cells[static_cast<std::size_t>(std::lround(part * static_cast<double>(rows - 1))) * columns + i * columns / count] = s;
      }
    for (std::size_t row = rows; row-- > 0;) {
      std::string text = padded(row == rows - 1 ? high : row == 0 ? low : "", wide, true) + "  ";
      for (std::size_t i = 0; i < columns; ++i) {
        const std::size_t s = cells[row * columns + i];
        text += s == nothing ? "·" : in_color(TextCanvas::mark(s), s, options_.color);
      }
      line(std::move(text));
    }
    if (!plot_.x_label.empty()) line(std::string(wide + 2, ' ') + without_controls(plot_.x_label));
    legend(TextCanvas::mark);
    if (columns < count) out_ += grouped(count) + " numbers, up to " + grouped((count + columns - 1) / columns) + " in each column\n";
  }

  // ---- lines and points

  void legend(const char* (*mark)(std::size_t color)) {
    if (!plot_.names_series()) return;
    std::string text;
    for (std::size_t s = 0; s < series_count(); ++s) text += (s ? "  " : "") + in_color(mark(plot_.color_of(s)), plot_.color_of(s), options_.color) + " " + cut_to_width(name_of(s), label_columns_max());
    out_ += text + "\n";
    left_out(plot_.series.size() - series_count(), "series");
  }

  void curves() {
    const std::size_t rows = plot_.height_cells ? plot_.height_cells : 15;
    const Scale y = scale_of(y_range(plot_, series_count()), static_cast<unsigned>(std::clamp<std::size_t>(rows / 3, 2, 8)), true);
    std::size_t wide = 0;
    for (double tick : y.ticks) wide = std::max(wide, y.text(tick).size());
    const std::size_t likes = options_.columns - std::min(options_.columns, wide + 2);
    const std::size_t columns = plot_.width_cells ? plot_.width_cells : std::clamp<std::size_t>(likes, 10, area_max);
    const bool has_places = plot_.has_places();
    const Scale x = scale_of(x_range(plot_, series_count()), static_cast<unsigned>(std::clamp<std::size_t>(columns / 10, 2, 10)), false);
    std::size_t points = 0;
    for (const PlotSeries& each : plot_.series) points += each.y.size();
    // Few points are better seen as marks.
    const bool is_braille = (options_.color || plot_.series.size() < 2) && (plot_.kind == PlotKind::line || points > 300 || !plot_.fits.empty());
    TextCanvas canvas(columns, rows, is_braille);
    const std::size_t fits = std::min(series_count(), plot_.fits.size());
    for (std::size_t s = 0; s < fits; ++s) draw(canvas, plot_.fits[s], plot_.color_of(s), x, y, true);
    for (std::size_t s = 0; s < series_count(); ++s) draw(canvas, plot_.series[s], plot_.color_of(s), x, y, plot_.kind == PlotKind::line);
    std::vector<std::string> ticks(rows);
    for (double tick : y.ticks) ticks[static_cast<std::size_t>(std::lround(y.part(tick) * static_cast<double>(rows - 1)))] = y.text(tick);
    if (!plot_.y_label.empty()) line(without_controls(plot_.y_label));
    for (std::size_t row = rows; row-- > 0;) line(padded(ticks[row], wide, true) + (ticks[row].empty() ? " │" : " ┤") + canvas.row(row, options_.color));
    std::vector<Mark> marks = marks_of(x, columns);
    if (has_places) {
      marks.clear();
      for (std::size_t i = 0; i < plot_.place_count(); ++i)
        if (marks.size() < columns) marks.push_back({static_cast<std::size_t>(std::lround(x.part(static_cast<double>(i)) * static_cast<double>(columns - 1))), cut_to_width(without_controls(plot_.place(i)), 16)});
    }
    out_ += ruler(wide + 1, columns, marks);
    if (!plot_.x_label.empty()) {
      const std::string label = without_controls(plot_.x_label);
      const std::size_t end = wide + 2 + columns, width = display_width(label);
      line(std::string(end - std::min(end, width), ' ') + label);
    }
    legend(is_braille ? +[](std::size_t) { return "━"; } : TextCanvas::mark);
    for (std::size_t s = 0; s < fits; ++s)
      if (!plot_.fits[s].name.empty()) line(without_controls(plot_.fits[s].name));
    if (const std::size_t lost = plot_.kind == PlotKind::scatter ? not_finite(plot_, series_count()) : 0) out_ += grouped(lost) + (lost == 1 ? " point is" : " points are") + " not finite and left out\n";
  }

  void draw(TextCanvas& canvas, const PlotSeries& series, std::size_t s, const Scale& x, const Scale& y, bool is_joined) const {
    bool has_before = false;
    std::size_t before_column = 0, before_row = 0;
    for (std::size_t i = 0; i < series.y.size(); ++i) {
      if (!std::isfinite(series.x[i]) || !std::isfinite(series.y[i])) {
        has_before = false;
        continue;
      }
      const auto column = static_cast<std::size_t>(std::lround(x.part(series.x[i]) * static_cast<double>(canvas.dot_columns() - 1)));
      const auto row_at = [&](double above) { return static_cast<std::size_t>(std::lround(y.part(series.y[i] + above) * static_cast<double>(canvas.dot_rows() - 1))); };
      const std::size_t row = row_at(0);
      if (!series.errors.empty() && std::isfinite(series.errors[i])) canvas.stroke(column, row_at(-series.errors[i]), column, row_at(series.errors[i]), s);
      if (is_joined && has_before) canvas.stroke(before_column, before_row, column, row, s);
      else canvas.dot(column, row, s);
      has_before = true;
      before_column = column;
      before_row = row;
    }
  }

  // ---- boxes

  void boxes() {
    const std::size_t count = std::min(plot_.series.size(), drawn_lanes_max);
    std::size_t wide = 0;
    for (std::size_t s = 0; s < count; ++s) wide = std::max(wide, std::min(display_width(without_controls(plot_.series[s].name)), label_columns_max()));
    const std::size_t likes = options_.columns - std::min(options_.columns, wide + 2);
    const std::size_t columns = plot_.width_cells ? plot_.width_cells : std::clamp<std::size_t>(likes, 10, area_max);
    const Scale scale = scale_of(y_range(plot_, count), static_cast<unsigned>(std::clamp<std::size_t>(columns / 10, 2, 10)), true);
    if (!plot_.x_label.empty()) line(without_controls(plot_.x_label));
    for (std::size_t s = 0; s < count; ++s)
      line(padded(without_controls(plot_.series[s].name), wide) + " │" + in_color(box(plot_.series[s], scale, columns), s, options_.color));
    out_ += ruler(wide + 1, columns, marks_of(scale, columns));
    if (!plot_.y_label.empty()) line(padded(without_controls(plot_.y_label), wide + 2 + columns, true));
    left_out(plot_.series.size() - count, "boxes");
  }

  static std::string box(const PlotSeries& series, const Scale& scale, std::size_t columns) {
    if (!is_drawable_box(series)) return {};
    const auto at = [&](std::size_t part) { return static_cast<std::size_t>(std::lround(scale.part(series.y[part]) * static_cast<double>(columns - 1))); };
    std::vector<std::string_view> cells(columns, " ");
    for (std::size_t i = box_outliers; i < series.y.size(); ++i) cells[at(i)] = "•";
    for (std::size_t c = at(box_low); c < at(box_high); ++c) cells[c] = "─";
    cells[at(box_low)] = "├";
    cells[at(box_high)] = "┤";
    for (std::size_t c = at(box_q1); c <= at(box_q3); ++c) cells[c] = "▒";
    cells[at(box_median)] = "█";
    std::string text;
    for (const std::string_view cell : cells) text += cell;
    return text;
  }

  // ---- lanes of spans

  void lanes() {
    constexpr const char* fills[] = {"█", "░", "▓", "▒"};
    std::vector<std::string_view> sayings;
    for (const PlotSeries& lane : plot_.series)
      for (const std::string& each : lane.labels)
        if (sayings.size() <= std::size(fills) && std::ranges::find(sayings, each) == sayings.end()) sayings.push_back(each);
    const bool tells_apart = sayings.size() <= std::size(fills);
    const std::size_t count = std::min(plot_.series.size(), drawn_lanes_max);
    std::size_t wide = 0;
    for (std::size_t s = 0; s < count; ++s) wide = std::max(wide, std::min(display_width(name_of(s)), label_columns_max()));
    const std::size_t likes = options_.columns - std::min(options_.columns, wide + 2);
    const std::size_t columns = plot_.width_cells ? plot_.width_cells : std::clamp<std::size_t>(likes, 10, area_max);
    const Scale x = scale_of(x_range(plot_, count), static_cast<unsigned>(std::clamp<std::size_t>(columns / 10, 2, 10)), false);
    struct Best {
      double covered = 0;
      std::size_t saying = 0;
    };
    for (std::size_t s = 0; s < count; ++s) {
      const PlotSeries& lane = plot_.series[s];
      std::vector<Best> cells(columns);
      for (std::size_t i = 0; i < lane.x.size(); ++i) {
        if (!std::isfinite(lane.x[i]) || !std::isfinite(lane.y[i])) continue;
        const double from = x.part(std::min(lane.x[i], lane.y[i])) * static_cast<double>(columns), to = x.part(std::max(lane.x[i], lane.y[i])) * static_cast<double>(columns);
        const auto saying = static_cast<std::size_t>(std::ranges::find(sayings, lane.labels[i]) - sayings.begin());
        for (std::size_t c = std::min(static_cast<std::size_t>(from), columns - 1); c < columns && (static_cast<double>(c) < to || c == static_cast<std::size_t>(from)); ++c) {
          const double covered = std::max(std::min(to, static_cast<double>(c + 1)) - std::max(from, static_cast<double>(c)), 1e-9);
          if (covered > cells[c].covered) cells[c] = {covered, saying};
        }
      }
      std::string row = padded(name_of(s), wide) + " │";
      for (const Best& each : cells) row += each.covered == 0 ? " " : in_color(tells_apart ? fills[each.saying] : "█", tells_apart ? each.saying : s, options_.color);
      line(std::move(row));
    }
    out_ += ruler(wide + 1, columns, marks_of(x, columns));
    if (!plot_.x_label.empty()) line(padded(without_controls(plot_.x_label), wide + 2 + columns, true));
    left_out(plot_.series.size() - count, "lanes");
    if (tells_apart && sayings.size() > 1) {
      std::string text;
      for (std::size_t i = 0; i < sayings.size(); ++i) text += (i ? "  " : "") + in_color(fills[i], i, options_.color) + " " + cut_to_width(without_controls(sayings[i]), label_columns_max());
      line(std::move(text));
    }
  }

  const Plot& plot_;
  const TextDrawing& options_;
  std::string out_;
};

}  // namespace

std::string draw_text(const Plot& plot, const TextDrawing& options) { return Drawing(plot, options).run(); }

}  // namespace m31::data
