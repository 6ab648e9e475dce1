// The cells of a heat map, as SVG and as text. Each series of its Plot is a row, and each place is a column.
#pragma once

#include <string>

#include "kernel/data/plot_text.h"
#include "kernel/data/svg_page.h"

namespace m31::data {

struct Heatmap {
  explicit Heatmap(const Plot& plot);

  void draw_legend(SvgPage& page, double x, double y) const;
  void draw_cells(SvgPage& page, const SvgArea& area) const;
  std::string text(const TextDrawing& options) const;

  const Plot& plot;
  const std::size_t rows, columns;  // So many are drawn.
  const Range range;
};

}  // namespace m31::data
