// ColumnTable: the items of a packed list (packed_list.h), column by column. It lies outside of all heaps and never
// changes, so fibrils, mappers and derived tables share its parts. Thread: any.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "kernel/base/growing_array.h"
#include "kernel/vm/flat_cell.h"

namespace m31::vm {

// As the number of a row or of a value, this stands for None. A left join needs it.
inline constexpr std::uint32_t no_row = UINT32_MAX;
inline constexpr std::size_t coded_values_max = UINT16_MAX;
inline constexpr std::size_t table_block_rows = 2048;
using RowNumbers = GrowingArray<std::uint32_t>;
using ValueCodes = GrowingArray<std::uint16_t>;

// These are the cells of a column, or only its distinct cells.
struct CellStore {
  std::vector<CellForm> forms;
  GrowingArray<std::uint16_t> form_numbers;  // It is empty while there is only one form.
  // The word of a string has its offset and size in `texts`. With a note, it locates the real word and that note.
  GrowingArray<Slot> words;
  GrowingArray<char> texts;

  std::size_t size() const { return words.size(); }
  std::size_t bytes() const { return form_numbers.bytes() + words.bytes() + texts.bytes(); }
  std::size_t form_number(std::size_t value) const { return form_numbers.empty() ? 0 : form_numbers[value]; }
  std::string_view text_at(Slot word) const {
    return {texts.begin() + (word >> FlatCell::text_size_bits), word & ((Slot{1} << FlatCell::text_size_bits) - 1)};
  }
  // The cell is made in one place, so that it stays in registers. Copying it through the stack stalls the core.
  [[gnu::always_inline]] FlatCell at(std::uint32_t value) const {
    const CellForm form = value == no_row ? CellForm() : forms[form_number(value)];
    Slot word = value == no_row ? 0 : words[value];
    std::string_view text, note;
    if (form.has_note) [[unlikely]] {
      note = text_at(word);
      std::memcpy(&word, note.data(), sizeof word);
      note.remove_prefix(sizeof word);
    }
    if (form.kind == CellForm::Kind::text) text = text_at(std::exchange(word, 0));
    return {form, word, {text.data(), text.size()}, {note.data(), note.size()}};
  }
};

// A row leads through `first`, `rows` and `codes` to a value. Slices, filters and sorts only change the first two.
struct TableColumn {
  std::shared_ptr<const CellStore> values;
  std::shared_ptr<const ValueCodes> codes;  // It may be null.
  std::shared_ptr<const RowNumbers> rows;   // It may be null.
  std::size_t first = 0;

  bool operator==(const TableColumn&) const = default;
  TableColumn from(std::size_t row) const { return {values, codes, rows, first + row}; }
  std::uint32_t value_number(std::size_t row) const {
    const auto stored = static_cast<std::uint32_t>(rows ? (*rows)[first + row] : first + row);
    return codes && stored != no_row ? (*codes)[stored] : stored;
  }
  void write_value_numbers(std::size_t first_row, std::span<std::uint32_t> to) const;
  [[gnu::always_inline]] FlatCell at(std::size_t row) const { return values->at(value_number(row)); }
  bool is_blank() const { return values->size() == 1 && values->forms[0] == CellForm(); }  // All cells are None.
  // Returns whether it has so few values for this many rows that a result is worth remembering for each one.
  bool repeats_in(std::size_t row_count) const { return 2 * values->size() <= row_count; }
};

// The rows of a table may have several record types, which only differ in whether a field has the type None or Any.
// That happens when two tables are added, and each fills the columns of the other with None. Any is then the type in
// `row_type`, and only code that makes whole rows has to know of the difference.
struct RowVariants {
  std::vector<const types::Type*> types;  // It is empty if all rows have one type.
  TableColumn numbers;                    // This has no values. The code of each row is its index into `types`.
};

struct ColumnTable {
  const types::Type* row_type = nullptr;  // This is a record or a tuple. If it is null, each item is a single cell.
  bool is_boxed = true;                   // The items are Anys.
  std::size_t row_count = 0;
  std::vector<TableColumn> columns;
  RowVariants variants;

  bool has_variants() const { return !variants.types.empty(); }
  const types::Type* type_of_row(std::size_t row) const {
    return has_variants() ? variants.types[variants.numbers.value_number(row)] : row_type;
  }
  ColumnTable slice(std::size_t first, std::size_t count) const;
  ColumnTable select(RowNumbers rows) const;
  ColumnTable only_column(std::size_t field) const { return {nullptr, true, row_count, {columns[field]}}; }
  ColumnTable sparse(std::span<const std::uint32_t> fields) const;  // `make_list` leaves its other fields None.
  bool has_names() const;

  // These may collect. Without rows, the list remembers its columns (empty_table.h).
  Slot make_item(Heap& heap, std::size_t row) const;
  Slot make_list(Heap& heap, std::size_t first, std::size_t count, std::size_t spare_slots = 0) const;
  Slot make_list(Heap& heap) const { return make_list(heap, 0, row_count); }
  // The other fields are None. REQUIRES: they are Anys.
  Slot make_sparse_row(Heap& heap, std::size_t row, std::span<const std::uint32_t> fields) const;
};

}  // namespace m31::vm
