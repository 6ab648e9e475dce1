#include "shell/row_preview.h"

#include <algorithm>

namespace m31::shell {

void RowPreview::add(data::Typed rows, std::uint64_t now_ms) {
  constexpr std::uint64_t held_ms = 400;
  if (!type_) due_ms_ = now_ms + held_ms;
  type_ = rows.type;
  std::ranges::copy(rows.value->items, std::back_inserter(held_.items));
  if (rows.value->items.empty()) *this = {};
}

std::string RowPreview::take(std::uint64_t now_ms, const data::GridLimits& limits, bool has_color) {
  if (held_.items.empty() || now_ms < due_ms_) return {};
  data::Grid grid = data::make_grid({type_, &held_}, limits);
  held_.items.clear();
  has_begun_ = true;
  grid.count.clear();
  if (std::ranges::equal(grid.columns, columns_, {}, &data::Grid::Column::name, &data::Grid::Column::name)) {
    grid.has_names = false;
    for (std::size_t i = 0; i < columns_.size(); ++i)
      grid.columns[i].width = std::max(grid.columns[i].width, columns_[i].width);
  }
  columns_ = grid.columns;
  return data::grid_text(grid, has_color);
}

}  // namespace m31::shell
