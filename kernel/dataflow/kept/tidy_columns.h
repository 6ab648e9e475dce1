// The cells of a tidy column all have one kind, or are missing. They can be ordered without the rules for lists.
#pragma once

#include <array>
#include <cmath>

#include "kernel/code/typed/cell_words.h"
#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/vm/column_table.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {

using OrderWords = GrowingArray<std::uint64_t>;

// Calls visit(row, value number).
template <class Visit>
void for_each_value(const vm::ColumnTable& table, std::size_t field, Visit visit) {
  std::array<std::uint32_t, vm::table_block_rows> values;  // NOLINT(*-member-init): each block fills it
  for (std::size_t first = 0; first < table.row_count; first += values.size()) {
    const std::size_t count = std::min(values.size(), table.row_count - first);
    vm::note_cancellable_work(count * 4 * sizeof(vm::Slot));
    table.columns[field].write_value_numbers(first, {values.data(), count});
    for (std::size_t i = 0; i < count; ++i) visit(first + i, values[i]);
  }
}

// Returns `none` unless the column is tidy. Ints among Floats count as Floats.
vm::CellForm::Kind tidy_kind_of(const vm::CellStore& store);

// Returns a word that sorts as the cell does, or 0 if there is none. REQUIRES: it is neither a string nor missing.
inline std::uint64_t order_word_of(const vm::FlatCell& cell, vm::CellForm::Kind kind) {
  if (kind != vm::CellForm::Kind::real) return cell.word ^ code::odd_word;
  const double number = cell.number();
  const bool is_exact =
      cell.form.kind == kind ? !std::isnan(number) : std::abs(number) < static_cast<double>(code::exact_int_max);
  return is_exact ? ordered_bits(number) : 0;
}

// Missing cells get the largest word, in either direction. The result is empty unless the column is tidy.
OrderWords order_words_of(const vm::ColumnTable& table, std::size_t field, bool is_descending);

}  // namespace m31::dataflow
