#include "kernel/data/plot_heatmap.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "kernel/data/rows.h"
#include "kernel/data/text_canvas.h"
#include "kernel/data/width.h"

namespace m31::data {
namespace {

constexpr std::size_t heat_rows_max = 100, heat_cells_max = 12'000;

// Returns a number from 0 to 1, or from -1 to 1 if the values have both signs.
double heat_of(double value, const Range& range) {
  if (range.low < 0 && range.high > 0) return std::clamp(value / std::max(-range.low, range.high), -1.0, 1.0);
  return Scale{range.low, range.high}.part(value);
}

// The colours are opaque, so that a cell looks the same on a light and on a dark page.
std::string heat_color(double heat) {
  using Color = std::array<double, 3>;
  constexpr Color pale{229, 238, 248}, blue{31, 94, 163}, orange{184, 84, 16};
  const auto mixed = [&](std::size_t i) {
    return std::lround(std::lerp(pale[i], (heat < 0 ? orange : blue)[i], std::fabs(heat)));
  };
  return fmt::format("#{:02x}{:02x}{:02x}", mixed(0), mixed(1), mixed(2));
}

std::string short_number(double value) {
  return std::fabs(value) >= 100 ? tick_text(std::round(value), std::fabs(value) < 1e5 ? 1 : std::fabs(value) / 100)
                                 : fmt::format("{:.{}g}", value, std::fabs(value) < 1 ? 2 : 3);
}

}  // namespace

Heatmap::Heatmap(const Plot& plot)
    : plot(plot),
      rows(std::min(plot.series.size(), heat_rows_max)),
      columns(std::min(plot.place_count(), heat_cells_max / std::max<std::size_t>(rows, 1))),
      range(y_range(plot, rows)) {}

void Heatmap::draw_legend(SvgPage& page, double x, double y) const {
  constexpr int steps = 24, step_width = 6;
  if (range.is_empty()) return;
  const std::string low = number_text(range.low);
  page.text(x, y, low);
  x += static_cast<double>(low.size()) * letter_width + 6;
  for (int i = 0; i < steps; ++i)
    page.bar(x + i * step_width, y - 9, step_width + 0.5, 10,
             heat_color(heat_of(std::lerp(range.low, range.high, i / (steps - 1.0)), range)), 1, "");
  page.text(x + steps * step_width + 6, y, number_text(range.high));
}

void Heatmap::draw_cells(SvgPage& page, const SvgArea& area) const {
  const double width = area.width() / static_cast<double>(columns), height = area.height() / static_cast<double>(rows);
  const double gap = width > 8 ? 1 : 0;
  const auto is_narrow = [&](double value) {
    return !std::isfinite(value) || static_cast<double>(short_number(value).size()) * letter_width + 4 <= width;
  };
  const bool shows_numbers =
      std::ranges::all_of(plot.series, [&](const PlotSeries& row) { return std::ranges::all_of(row.y, is_narrow); });
  for (std::size_t r = 0; r < rows; ++r) {
    const PlotSeries& row = plot.series[r];
    const double top = area.top + static_cast<double>(r) * height, baseline = top + height / 2 + 4;
    page.text(area.left - 6, baseline, row.name, SvgPage::Anchor::end, 30);
    for (std::size_t c = 0; c < std::min(columns, row.y.size()); ++c) {
      if (!std::isfinite(row.y[c])) continue;
      const double left = area.left + static_cast<double>(c) * width, heat = heat_of(row.y[c], range);
      page.bar(left, top, width - gap, height - 1, heat_color(heat), 1,
               fmt::format("{}, {}: {}", row.name, plot.place(c), number_text(row.y[c])));
      if (shows_numbers) page.text_on_shape(left + width / 2, baseline, short_number(row.y[c]), std::fabs(heat) > 0.62);
    }
  }
}

std::string Heatmap::text(const TextDrawing& options) const {
  constexpr const char* shades[] = {"·", "░", "▒", "▓", "█"};
  constexpr std::size_t cell_width_max = 11;
  if (range.is_empty() || columns == 0) return "nothing to draw\n";
  std::size_t label_width = 0, place_width = 1;
  for (std::size_t r = 0; r < rows; ++r)
    label_width = std::max(label_width, display_width(without_controls(plot.series[r].name)));
  label_width = std::min(label_width, std::max<std::size_t>(options.columns / 3, 12));
  for (std::size_t c = 0; c < columns; ++c) place_width = std::max(place_width, display_width(plot.place(c)));
  const std::size_t room =
      plot.width_cells ? plot.width_cells : std::max(options.columns, label_width + 12) - label_width - 2;
  const std::size_t drawn = std::min(columns, room);
  const std::size_t cell_width = std::min({room / drawn, place_width + 2, cell_width_max});
  std::string text = plot.y_label.empty() ? "" : without_controls(plot.y_label) + "\n";
  for (std::size_t r = 0; r < rows; ++r) {
    const PlotSeries& row = plot.series[r];
    text += padded(without_controls(row.name), label_width) + " │";
    for (std::size_t c = 0; c < std::min(drawn, row.y.size()); ++c) {
      const double part = Scale{range.low, range.high}.part(row.y[c]) * std::size(shades);
      const char* const shade =
          std::isfinite(row.y[c]) ? shades[std::min(static_cast<std::size_t>(part), std::size(shades) - 1)] : " ";
      for (std::size_t i = 0; i < cell_width; ++i) text += shade;
    }
    text.erase(text.find_last_not_of(' ') + 1) += "\n";
  }
  std::vector<Mark> marks;
  marks.reserve(drawn);
  for (std::size_t c = 0; c < drawn; ++c)
    marks.push_back({c * cell_width + cell_width / 2, cut_to_width(without_controls(plot.place(c)), 16)});
  text += ruler(label_width + 1, drawn * cell_width, marks);
  if (!plot.x_label.empty())
    text += padded(without_controls(plot.x_label), label_width + 2 + drawn * cell_width, true) + "\n";
  text += number_text(range.low) + " ·░▒▓█ " + number_text(range.high) + "\n";
  if (drawn < plot.place_count()) text += "... " + grouped(plot.place_count() - drawn) + " more columns\n";
  if (rows < plot.series.size()) text += "... " + grouped(plot.series.size() - rows) + " more rows\n";
  return text;
}

}  // namespace m31::data
