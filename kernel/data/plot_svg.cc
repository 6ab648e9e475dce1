#include "kernel/data/plot_svg.h"

#include <algorithm>
#include <set>
#include <span>

#include "kernel/data/plot_heatmap.h"
#include "kernel/data/svg_page.h"
#include "kernel/data/width.h"

namespace m31::data {

namespace {

constexpr std::size_t series_max = 18, marks_max = 4'000, tips_max = 1'500, bars_max = 600, lanes_max = 60, lying_bars_max = 100;
constexpr double usual_height = 400;

using Anchor = SvgPage::Anchor;

class Picture {
 public:
  Picture(const Plot& plot, double width, bool is_panel)
      : plot_(plot), x_label_(plot.x_label.empty() ? plot.x_name : plot.x_label), y_label_(plot.y_label.empty() ? plot.y_name : plot.y_label),
        count_(std::min(plot.series.size(), series_max)), width_(width), usual_height_(is_panel ? 250 : usual_height), is_panel_(is_panel) {}

  std::string run() {
    draw();
    return page_.finish(width_, height_, plot_.title.empty() ? "Plot" : plot_.title);
  }

 private:
  void draw() {
    bool is_empty = true;
    for (const PlotSeries& each : plot_.series) is_empty &= each.y.empty();
    area_ = {.left = 14, .top = 14, .right = width_ - 18, .bottom = 0};
    if (!plot_.title.empty()) {
      page_.heading(width_ / 2, 22, plot_.title, is_panel_);
      area_.top = is_panel_ ? 32 : 38;
    }
    if (is_empty) {
      page_.text(width_ / 2, area_.top + 40, "nothing to draw", Anchor::middle);
      height_ = area_.top + 70;
    } else if (!plot_.panels.empty()) {
      panels();
    } else {
      switch (plot_.kind) {
        case PlotKind::bar: bars(); break;
        case PlotKind::hist: bins(); break;
        case PlotKind::line: case PlotKind::plot: case PlotKind::scatter: curves(); break;
        case PlotKind::timeline: lanes(); break;
        case PlotKind::box: boxes(); break;
        case PlotKind::heatmap: heatmap(); break;
      }
    }
    remark(plot_.note);
  }

  void panels() {
    const std::size_t count = plot_.panels.size();
    const auto across = static_cast<std::size_t>(std::min(count, count > 4 ? 3UZ : 2UZ));
    const double share = width_ / static_cast<double>(across);
    legend_of(plot_.panels[0]);
    height_ = area_.top - 8;
    double top = height_;
    for (std::size_t i = 0; i < count; ++i) {
      if (i % across == 0) top = height_;
      Picture panel(plot_.panels[i], share, true);
      panel.draw();
      page_.place(share * static_cast<double>(i % across), top, panel.page_);
      height_ = std::max(height_, top + panel.height_);
    }
  }

  void heatmap() {
    const Heatmap cells(plot_);
    std::size_t letters = 1, place_letters = 1;
    for (std::size_t s = 0; s < cells.rows; ++s) letters = std::max(letters, std::min<std::size_t>(display_width(plot_.series[s].name), 30));
    for (std::size_t i = 0; i < cells.columns; ++i) place_letters = std::max(place_letters, std::min<std::size_t>(display_width(plot_.place(i)), 30));
    // A slanted label reaches to the left of its column.
    const double label = static_cast<double>(place_letters) * letter_width, labels = std::max(static_cast<double>(letters) * letter_width + 8, label / 2 - 20);
    const double column = (area_.right - labels - 34) / static_cast<double>(cells.columns);
    // Dates and short numbers can be guessed from their neighbours, but other labels cannot.
    const bool slants = label + 8 > column && place_letters > 2 && !plot_.has_dates && cells.columns <= lanes_max;
    const double below = slants ? label * 0.87 : 0, row = std::clamp(300 / static_cast<double>(cells.rows), 16.0, 44.0);
    cells.draw_legend(page_, labels + 14 + (y_label_.empty() ? 0 : 20), area_.top + 6);
    area_.top += 18;
    frame(labels, area_.top + row * static_cast<double>(cells.rows) + 26 + below + (x_label_.empty() ? 0 : 20), x_label_, y_label_, below);
    cells.draw_cells(page_, area_);
    if (!slants) draw_x_places(page_, area_, plot_, cells.columns, middle_of_place);
    for (std::size_t i = 0; slants && i < cells.columns; ++i) page_.slanted(middle_of_place(area_, i, cells.columns) + 3, area_.bottom + 8, plot_.place(i));
    remark(plot_.place_count() - cells.columns, "columns");
    remark(plot_.series.size() - cells.rows, "rows");
  }

  static double middle_of_place(const SvgArea& area, std::size_t i, std::size_t count) {
    return area.left + (static_cast<double>(i) + 0.5) * area.width() / static_cast<double>(count);
  }
  unsigned x_ticks() const { return is_panel_ ? 4 : 8; }
  std::string_view color_of(std::size_t series) const { return svg_color(plot_.color_of(series)); }
  std::string name_of(std::size_t series) const {
    return plot_.series[series].name.empty() ? "series " + std::to_string(series + 1) : plot_.series[series].name;
  }
  std::string before_tip(std::size_t series) const { return plot_.series.size() > 1 ? name_of(series) + ": " : ""; }

  void remark(const std::string& words) {
    if (words.empty()) return;
    page_.text(width_ - 18, height_ + 6, words, Anchor::end, 100);
    height_ += 16;
  }
  void remark(std::size_t left_out, const char* what) {
    if (left_out > 0) remark("… " + grouped(left_out) + " more " + what);
  }

  // Names and their colours above the area, in as many lines as it takes.
  void legend(const std::vector<std::string>& names, const auto& color) {
    double x = area_.left, y = area_.top + 6;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const double wide = 30 + letter_width * static_cast<double>(std::min<std::size_t>(display_width(names[i]), 31));
      if (x > area_.left && x + wide > area_.right) {
        x = area_.left;
        y += 17;
      }
      page_.bar(x, y - 9, 10, 10, color(names[i], i), 1, "");
      page_.text(x + 15, y, names[i], Anchor::start, 30);
      x += wide;
    }
    area_.top = y + 14;
  }
  void legend_of(const Plot& plot) {
    std::vector<std::string> names;
    for (const PlotSeries& each : std::span(plot.series).first(std::min(plot.series.size(), series_max)))
      names.push_back(each.name.empty() ? "series " + std::to_string(names.size() + 1) : each.name);
    if (plot.names_series()) legend(names, [&](const std::string&, std::size_t i) { return svg_color(plot.color_of(i)); });
  }
  void legend_of_series() {
    if (!is_panel_) legend_of(plot_);
  }

  // What the axes say; the area gives way.
  void frame(double left_labels, double height, const std::string& x_label, const std::string& y_label, double below = 0) {
    height_ = height;
    area_.left = 14 + left_labels + (y_label.empty() ? 0 : 20);
    area_.bottom = height - 26 - below - (x_label.empty() ? 0 : 20);
    if (!y_label.empty()) page_.upright(17, (area_.top + area_.bottom) / 2, y_label);
    if (!x_label.empty()) page_.text((area_.left + area_.right) / 2, area_.bottom + 36 + below, x_label, Anchor::middle, 90);
  }
  void frame(double left_labels, double height) { frame(left_labels, height, x_label_, y_label_); }

  // At `across` on the other axis.
  void error_bar(std::size_t s, std::size_t i, const Scale& scale, double across, bool is_lying = false) {
    const PlotSeries& each = plot_.series[s];
    if (each.errors.empty() || !std::isfinite(each.y[i] + each.errors[i] + across)) return;
    const auto end = [&](double sign, double aside) {
      const double value = each.y[i] + sign * each.errors[i];
      return is_lying ? SvgPage::point(area_.x(scale, value), across + aside) : SvgPage::point(across + aside, area_.y(scale, value));
    };
    page_.path("M" + end(-1, 0) + "L" + end(1, 0) + "M" + end(-1, -3) + "L" + end(-1, 3) + "M" + end(1, -3) + "L" + end(1, 3),
               plot_.kind == PlotKind::bar ? "#555" : color_of(s), number_text(each.y[i]) + " ± " + number_text(each.errors[i]));
  }

  // ---- bars

  void bars() {
    const std::size_t places = plot_.place_count();
    std::size_t letters = 1;
    for (std::size_t i = 0; i < std::min(places, bars_max); ++i) letters = std::max(letters, display_width(plot_.place(i)));
    const double needed = (static_cast<double>(std::min<std::size_t>(letters, 30)) * letter_width + 8) * static_cast<double>(places);
    legend_of_series();
    if (places <= lying_bars_max && !plot_.has_dates && needed > width_ - 80) lying_bars(places, std::min<std::size_t>(letters, 30));
    else standing_bars(places);
    remark(plot_.series.size() - count_, "series");
  }

  std::size_t side_by_side() const { return plot_.is_stacked ? 1 : count_; }
  std::string bar_tip(std::size_t s, std::size_t i) const { return before_tip(s) + plot_.place(i) + ": " + number_text(plot_.series[s].y[i]); }

  void standing_bars(std::size_t places) {
    const std::size_t drawn = std::min(places, std::max<std::size_t>(bars_max / side_by_side(), 1));
    const Scale y = scale_of(y_range(plot_, count_), 6, true);
    frame(tick_width(y) + 6, usual_height_);
    draw_y_axis(page_, area_, y);
    const double room = area_.width() / static_cast<double>(drawn), group = std::min(room * 0.76, 90.0), wide = group / static_cast<double>(side_by_side());
    for (std::size_t s = 0; s < count_; ++s)
      for (std::size_t i = 0; i < std::min(drawn, plot_.series[s].y.size()); ++i) {
        const double value = plot_.series[s].y[i];
        if (!std::isfinite(value)) continue;
        const double base = base_of_bar(plot_, s, i), zero = area_.y(y, base), end = area_.y(y, base + value);
        page_.bar(area_.left + (static_cast<double>(i) + 0.5) * room - group / 2 + wide * static_cast<double>(s % side_by_side()), std::min(zero, end), wide * (side_by_side() > 1 && wide > 4 ? 0.94 : 1),
                  std::abs(end - zero), color_of(s), 1, bar_tip(s, i));
        error_bar(s, i, y, area_.left + (static_cast<double>(i) + 0.5) * room - group / 2 + wide * (static_cast<double>(s) + 0.5));
      }
    draw_x_places(page_, area_, plot_, drawn, middle_of_place);
    if (y.low < 0) page_.rule(area_.left, area_.y(y, 0), area_.right, area_.y(y, 0), true);
    remark(places - drawn, "bars");
  }

  void lying_bars(std::size_t places, std::size_t letters) {
    const double room = std::max(18.0, std::min(9.0 * static_cast<double>(side_by_side()) + 6, 60.0));
    const Scale x = scale_of(y_range(plot_, count_), is_panel_ ? 3 : 6, true);
    frame(static_cast<double>(letters) * letter_width + 8, area_.top + room * static_cast<double>(places) + 30 + (y_label_.empty() ? 0 : 20), y_label_, x_label_);
    draw_x_axis(page_, area_, x, true);
    const double step = area_.height() / static_cast<double>(places), group = step * 0.76, high = group / static_cast<double>(side_by_side());
    for (std::size_t i = 0; i < places; ++i) {
      page_.text(area_.left - 6, area_.top + (static_cast<double>(i) + 0.5) * step + 4, short_label(plot_.place(i), 30), Anchor::end, 30);
      for (std::size_t s = 0; s < count_; ++s) {
        if (i >= plot_.series[s].y.size() || !std::isfinite(plot_.series[s].y[i])) continue;
        const double base = base_of_bar(plot_, s, i), zero = area_.x(x, base), end = area_.x(x, base + plot_.series[s].y[i]);
        page_.bar(std::min(zero, end), area_.top + (static_cast<double>(i) + 0.5) * step - group / 2 + high * static_cast<double>(s % side_by_side()), std::abs(end - zero), high, color_of(s), 1, bar_tip(s, i));
        error_bar(s, i, x, area_.top + (static_cast<double>(i) + 0.5) * step - group / 2 + high * (static_cast<double>(s) + 0.5), true);
      }
    }
    page_.rule(area_.x(x, 0), area_.top, area_.x(x, 0), area_.bottom, true);
  }

  void bins() {
    legend_of_series();
    const Scale x = scale_of(x_range(plot_, count_), x_ticks(), false), y = scale_of(y_range(plot_, count_), 6, true);
    frame(tick_width(y) + 6, usual_height_);
    draw_y_axis(page_, area_, y);
    std::size_t left_out = 0;
    for (std::size_t s = 0; s < count_; ++s) {
      const PlotSeries& each = plot_.series[s];
      const std::size_t drawn = std::min(each.y.size(), marks_max / count_);
      left_out += each.y.size() - drawn;
      for (std::size_t i = 0; i < drawn; ++i) {
        const double from = area_.x(x, each.x[i]), to = area_.x(x, each.x[i + 1]), top = area_.y(y, each.y[i]);
        const double step = each.x[i + 1] - each.x[i], gap = to - from > 4 ? 1 : 0;
        if (each.y[i] == 0 || !std::isfinite(each.y[i]) || !std::isfinite(each.x[i]) || !std::isfinite(each.x[i + 1])) continue;
        page_.bar(from + gap / 2, top, to - from - gap, area_.bottom - top, color_of(s), count_ > 1 ? 0.6 : 0.95,
                  before_tip(s) + tick_text(each.x[i], step) + " to " + tick_text(each.x[i + 1], step) + ": " + number_text(each.y[i]));
      }
    }
    draw_x_axis(page_, area_, x, false);
    remark(left_out, "bins");
    remark(plot_.series.size() - count_, "series");
  }

  // ---- lines and points

  void curves() {
    const bool is_cloud = plot_.kind == PlotKind::scatter, has_places = plot_.has_places();
    legend_of_series();
    Range xs = x_range(plot_, count_);
    if (!xs.is_empty() && !has_places && is_cloud && xs.axis != Axis::log) {  // no point on the frame
      const double room = xs.high / 40 - xs.low / 40;
      if (xs.low != xs.limits.low && std::isfinite(xs.low - room)) xs.low -= room;
      if (xs.high != xs.limits.high && std::isfinite(xs.high + room)) xs.high += room;
    }
    const Scale x = scale_of(xs, x_ticks(), false), y = scale_of(y_range(plot_, count_), 6, true);
    frame(tick_width(y) + 6, usual_height_);
    draw_y_axis(page_, area_, y);
    if (has_places) {
      draw_x_places(page_, area_, plot_, plot_.place_count(), [](const SvgArea& area, std::size_t i, std::size_t count) {
        return count < 2 ? (area.left + area.right) / 2 : area.left + static_cast<double>(i) * area.width() / static_cast<double>(count - 1);
      });
    } else {
      draw_x_axis(page_, area_, x, true);
    }
    std::size_t points = 0, drawn = 0;
    for (std::size_t s = 0; s < count_; ++s) points += plot_.series[s].y.size();
    for (std::size_t s = 0; s < count_; ++s) {
      const PlotSeries& each = plot_.series[s];
      const auto kept = is_cloud ? thinned_cloud(each, marks_max / count_, x, y) : thinned_line(each, marks_max / count_);
      drawn += kept.size();
      for (std::size_t i : kept) error_bar(s, i, y, area_.x(x, each.x[i]));
      if (!is_cloud) line(each, s, kept, x, y);
      if (is_cloud || kept.size() <= (plot_.kind == PlotKind::plot ? 200U : 60U)) dots(s, kept, x, y, points);
    }
    for (std::size_t s = 0; s < std::min(count_, plot_.fits.size()); ++s) {
      // A single series gets a line in another colour, which remains visible on top of many points.
      line(plot_.fits[s], count_ == 1 ? 1 : s, thinned_line(plot_.fits[s], marks_max), x, y);
      remark(plot_.fits[s].name);
    }
    if (is_cloud) {
      const std::size_t lost = not_finite(plot_, count_);
      points -= lost;
      if (lost > 0) remark(grouped(lost) + (lost == 1 ? " point is" : " points are") + " not finite and left out");
    }
    if (drawn < points) remark(grouped(drawn) + " of " + grouped(points) + " points drawn");
    remark(plot_.series.size() - count_, "series");
  }

  void line(const PlotSeries& each, std::size_t s, const std::vector<std::size_t>& kept, const Scale& x, const Scale& y) {
    std::string commands;
    bool goes_on = false;
    for (std::size_t i : kept) {
      if (!std::isfinite(each.x[i]) || !std::isfinite(each.y[i])) {
        goes_on = false;
        continue;
      }
      commands += (goes_on ? "L" : "M") + SvgPage::point(area_.x(x, each.x[i]), area_.y(y, each.y[i]));
      goes_on = true;
    }
    page_.path(commands, color_of(s), plot_.series.size() > 1 ? name_of(s) : "");
  }

  void dots(std::size_t s, const std::vector<std::size_t>& kept, const Scale& x, const Scale& y, std::size_t points) {
    const PlotSeries& each = plot_.series[s];
    const bool is_cloud = plot_.kind == PlotKind::scatter;
    const double radius = points > 1'000 ? 1.6 : points > 200 ? 2.2 : 3;
    for (std::size_t i : kept) {
      if (!std::isfinite(each.x[i]) || !std::isfinite(each.y[i])) continue;
      std::string tip;
      if (points <= tips_max) tip = before_tip(s) + (i < each.labels.size() ? each.labels[i] : x.axis == Axis::time ? time_text(each.x[i], 0) : number_text(each.x[i])) + (is_cloud ? ", " : ": ") + number_text(each.y[i]);
      page_.dot(area_.x(x, each.x[i]), area_.y(y, each.y[i]), radius, color_of(s), is_cloud ? 0.7 : 1, tip);
    }
  }

  // ---- boxes

  // They are horizontal, which leaves room for long names.
  void boxes() {
    const std::size_t count = std::min(plot_.series.size(), lanes_max);
    std::size_t letters = 1;
    for (std::size_t s = 0; s < count; ++s) letters = std::max(letters, std::min<std::size_t>(display_width(plot_.series[s].name), 30));
    const double room = std::clamp(320 / static_cast<double>(count), 18.0, 64.0);
    frame(static_cast<double>(letters) * letter_width + 8, area_.top + room * static_cast<double>(count) + 26 + (y_label_.empty() ? 0 : 20), y_label_, x_label_);
    const Scale scale = scale_of(y_range(plot_, count), 8, true);
    draw_x_axis(page_, area_, scale, true);
    for (std::size_t s = 0; s < count; ++s) {
      const double middle = area_.top + (static_cast<double>(s) + 0.5) * room;
      page_.text(area_.left - 6, middle + 4, plot_.series[s].name, Anchor::end, 30);
      if (is_drawable_box(plot_.series[s])) box(s, scale, middle, room * 0.3);
    }
    remark(plot_.series.size() - count, "boxes");
  }

  void box(std::size_t s, const Scale& scale, double middle, double half) {
    const std::vector<double>& values = plot_.series[s].y;
    const auto at = [&](std::size_t part) { return area_.x(scale, values[part]); };
    const auto across = [&](BoxPart part, double reach) { return "M" + SvgPage::point(at(part), middle - reach) + "L" + SvgPage::point(at(part), middle + reach); };
    const auto along = [&](BoxPart from, BoxPart to) { return "M" + SvgPage::point(at(from), middle) + "L" + SvgPage::point(at(to), middle); };
    page_.bar(at(box_q1), middle - half, at(box_q3) - at(box_q1), 2 * half, color_of(s), 0.4,
              before_tip(s) + "median " + number_text(values[box_median]) + ", quartiles " + number_text(values[box_q1]) + " and " + number_text(values[box_q3]));
    page_.path(across(box_low, half / 2) + along(box_low, box_q1) + across(box_median, half) + along(box_q3, box_high) + across(box_high, half / 2), color_of(s), "");
    std::set<long> taken;  // Outliers that would cover each other are drawn once.
    for (std::size_t i = box_outliers; i < values.size(); ++i)
      if (taken.insert(std::lround(at(i) / 2)).second) page_.dot(at(i), middle, 2.2, color_of(s), 0.7, number_text(values[i]));
  }

  // ---- lanes of spans

  // Of what a fibril does; who waits does nothing.
  static std::string_view color_of_saying(const std::string& saying, std::size_t i) { return saying == "waits" ? "#a8a8a8" : svg_color(i); }

  void lanes() {
    const std::size_t lanes = std::min(plot_.series.size(), lanes_max);
    std::vector<std::string> sayings;
    std::size_t letters = 1;
    for (std::size_t s = 0; s < lanes; ++s) {
      letters = std::max(letters, std::min<std::size_t>(display_width(plot_.series[s].name), 30));
      for (const std::string& each : plot_.series[s].labels)
        if (sayings.size() <= std::size(svg_colors) && std::ranges::find(sayings, each) == sayings.end()) sayings.push_back(each);
    }
    const bool tells_apart = sayings.size() > 1 && sayings.size() <= std::size(svg_colors);
    if (tells_apart) legend(sayings, color_of_saying);
    const double room = lanes > 20 ? 18 : 26;
    frame(static_cast<double>(letters) * letter_width + 8, area_.top + room * static_cast<double>(lanes) + 32 + (x_label_.empty() ? 0 : 20));
    const Scale x = scale_of(x_range(plot_, lanes), x_ticks(), false);
    draw_x_axis(page_, area_, x, true);
    std::size_t spans = 0, left_out = 0;
    for (std::size_t s = 0; s < lanes; ++s) {
      const PlotSeries& lane = plot_.series[s];
      const double top = area_.top + (static_cast<double>(s) + 0.5) * room - room * 0.36;
      page_.text(area_.left - 6, top + room * 0.36 + 4, lane.name, Anchor::end, 30);
      double covered = area_.left;                 // of the narrow ones: those that would stand in the same place
      for (std::size_t i = 0; i < lane.x.size(); ++i) {
        if (!std::isfinite(lane.x[i]) || !std::isfinite(lane.y[i])) continue;
        const double from = area_.x(x, std::min(lane.x[i], lane.y[i])), to = area_.x(x, std::max(lane.x[i], lane.y[i]));
        if (spans >= marks_max || (lane.x.size() > marks_max / lanes && to - from < 0.4 && from < covered)) {
          ++left_out;
          continue;
        }
        covered = to + 0.4;
        ++spans;
        const std::string_view color = tells_apart ? color_of_saying(lane.labels[i], static_cast<std::size_t>(std::ranges::find(sayings, lane.labels[i]) - sayings.begin())) : color_of(s);
        page_.bar(from, top, to - from, room * 0.72, color, 0.92,
                  lane.name + (lane.labels[i].empty() ? "" : ": " + lane.labels[i]) + ", " + number_text(lane.x[i]) + " to " + number_text(lane.y[i]));
      }
    }
    remark(left_out, "spans");
    remark(plot_.series.size() - lanes, "lanes");
  }

  const Plot& plot_;
  const std::string x_label_, y_label_;
  const std::size_t count_;              // series that are drawn
  const double width_, usual_height_;
  const bool is_panel_;
  SvgPage page_;
  SvgArea area_;
  double height_ = usual_height;
};

}  // namespace

std::string draw_svg(const Plot& plot) {
  const std::size_t panels = plot.panels.size();
  const bool is_wide = plot.kind == PlotKind::heatmap && plot.place_count() > 30;
  return Picture(plot, panels > 4 || is_wide ? 960 : panels > 1 ? 840 : page_width, false).run();
}

}  // namespace m31::data
