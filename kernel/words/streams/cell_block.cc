#include "kernel/words/streams/cell_block.h"

#include <algorithm>
#include <functional>

#include "kernel/vm/ops.h"

namespace m31::words {
namespace {

// So many cells and their text stay in the nearest caches of a core.
constexpr std::size_t block_cells_max = 1024, block_rows_max = 256;

}  // namespace

void CellBlock::begin(const types::Type* row_type, std::span<const std::uint32_t> fields) {
  row_type_ = row_type;
  width_ = fields.size();
  fields_.assign(fields.begin(), fields.end());
  places_.assign(row_type->args.size(), width_);
  for (std::size_t i = 0; i < width_; ++i) places_[fields[i]] = i;
  capacity_ = std::min(block_rows_max, block_cells_max / (width_ + 1) + 1);
  cells_.resize(capacity_ * width_);
  lines_.clear();
  kept_.clear();
}

void CellBlock::keep_strings(std::string_view lasting) {
  for (Cell& cell : std::span(next_cells(), width_)) {
    const bool has_value = cell.state > Cell::State::none;
    const bool has_text = cell.state == Cell::State::text || (has_value && data::keeps_text(cell.format));
    const bool lasts =
        std::less_equal()(lasting.begin(), cell.text.begin()) && std::less_equal()(cell.text.end(), lasting.end());
    if (!lasts) cell.text = has_text ? kept_.emplace_back(cell.text) : std::string_view();
    if (has_value && (cell.format & cell_with_origin) != 0) cell.origin = &kept_.emplace_back(*cell.origin);
  }
}

const Cell& CellBlock::at(std::size_t field, std::size_t row) const {
  static constexpr Cell blank;
  return places_[field] == width_ ? blank : cells_[row * width_ + places_[field]];
}

// A column with any Floats counts as one of Floats, since most operators take Ints in their place.
ColumnGuess CellBlock::guess(std::size_t field) const {
  ColumnGuess best;
  if (places_[field] == width_) return best;
  for (std::size_t row = 0; row < row_count(); ++row) {
    const Cell& cell = at(field, row);
    if (best.kind == code::CellKind::other || (best.kind == code::CellKind::integer && cell.state == Cell::State::real))
      best = guess_for(cell);
    else if (best.kind != code::CellKind::integer)
      break;
  }
  return best;
}

void CellBlock::write_words(std::size_t field, ColumnGuess wanted, vm::Slot* to) const {
  using enum code::CellKind;
  const auto write =
      [&, step = places_[field] == width_ ? 0 : width_ ](code::CellKind kind) __attribute__((always_inline)) {
    const Cell* const first = &at(field, 0);
    for (std::size_t row = 0, count = row_count(); row < count; ++row)
      to[row] = word_of(first[row * step], {kind, wanted.int_format});
  };
  // The common kinds get loops of their own.
  if (wanted.kind == integer) return write(integer);
  if (wanted.kind == real) return write(real);
  wanted.kind == text ? write(text) : write(wanted.kind);
}

vm::Slot CellBlock::make_row(vm::Heap& heap, std::size_t row) const {
  const vm::Root record(heap, vm::make_row_record(heap, row_type_));
  for (std::size_t i = 0; i < width_; ++i) {
    const vm::Slot cell = boxed_cell(heap, cells_[row * width_ + i]);
    vm::field_slot(record.get(), fields_[i]) = cell;
  }
  return vm::make_box(heap, row_type_->id, record.get(), true);
}

vm::Slot CellBlock::make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const {
  return boxed_cell(heap, at(field, row));
}

const Cell* CellBlock::find_cell(std::size_t field, std::size_t row, Cell&) const {
  const Cell& cell = at(field, row);
  return cell.state == Cell::State::moment ? nullptr : &cell;
}

bool CellBlock::is_small(std::size_t field, std::size_t row) const {
  const Cell& cell = at(field, row);
  return cell.state != Cell::State::moment && cell.format < cell_with_origin && cell.text.size() <= small_text_bytes;
}

}  // namespace m31::words
