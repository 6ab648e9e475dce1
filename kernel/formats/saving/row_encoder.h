// RowEncoder: turns the rows of `host.save` and `fs.save` into text, or into batches for Parquet, straight from their
// heap. A table comes out as `toCsv` or `toTsv` would write it, however its rows were divided among mappers.
//
// Its functions throw UnsavableRow.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/data/formula_guard.h"
#include "kernel/formats/saving/row_keys.h"
#include "kernel/formats/saving/saved_part.h"
#include "kernel/words/streams/column_block.h"

namespace m31::formats {

class RowEncoder {
 public:
  RowEncoder(SaveFormat format, data::FormulaGuard guard, RowKeys keys);
  void write_to(std::string& bytes) const;
  static std::optional<RowEncoder> decode(std::string_view bytes);

  void name_entries();  // The rows are the entries of a Map, which get a header in CSV and TSV.

  void add(vm::Held declared, vm::Held key);
  void add(const SavedPart& part);  // A mapper has encoded it.
  // A typed loop can add rows like this one column by column instead, if this returns true. It then adds the same
  // number of cells for each field, and ends the rows.
  bool expect_columns(vm::Held declared);
  void add_cells(std::size_t field, const words::ColumnBlock& block, std::size_t source, std::span<const vm::Slot> rows,
                 vm::Heap& heap);
  void add_cell(std::size_t field, std::size_t row, vm::Held cell);
  void end_rows(std::size_t count);
  // These come after the last row. A table without rows still has a header, and a column without values its type.
  void add_columns(const types::Type* row);
  void declare_types(const types::Type* record);

  bool has_columns() const { return is_table_format(part_.format) || has_column_types(part_.format); }
  bool computes_keys() const { return keys_.is_computed(); }
  std::string about_renamed_column() const;  // It is empty if all columns keep their names.
  std::size_t size_bytes() const { return size_bytes_; }
  bool is_full() const;
  std::string take_part();  // Returns an encoded SavedPart with the rows that were added since the last call.
  std::string take_text();  // Returns only their text. REQUIRES: there are no keys, and the columns have not changed.

 private:
  static constexpr std::uint32_t is_key = UINT32_MAX;
  struct Folder {
    std::string text;
    BatchBuilder batch;           // For Parquet, these rows come after the text.
    std::size_t saved_bytes = 0;  // The batches in the text are so much smaller than their estimates were.
    std::size_t size_bytes() const { return text.size() + batch.size_bytes() + saved_bytes; }
  };
  Folder& folder_named(const std::string& name);
  std::uint32_t column_of(std::string_view name);
  void add_unnamed_columns(std::size_t count);
  void declare_type(std::size_t column, const types::Type* type);
  void note_rows(SavedPart::Rows rows);
  void find_cells(vm::Held declared, vm::Held row);
  void find_record_cells(vm::Held row);
  void find_map_cells(vm::Held row);
  void write_line(vm::Held declared, vm::Held row, std::string& to) const;
  void write_table_row(std::string& to);
  void write_json_row(vm::Held declared, vm::Held row, std::string& to) const;
  void add_parquet_row(Folder& to);
  void add_parquet_cell(std::size_t column, vm::Held cell, BatchBuilder::Place to);
  void end_batch(Folder& folder) const;
  [[noreturn]] void refuse_cell(std::size_t column, const std::string& reason) const;

  const data::FormulaGuard guard_;
  RowKeys keys_;
  SavedPart part_;  // It has no sections.
  std::unordered_map<std::string, std::uint32_t> by_name_;
  const types::Type* last_record_ = nullptr;
  std::vector<std::uint32_t> last_places_;  // These are the columns of its fields.
  std::vector<vm::Held> cells_;             // The type is null where the row has no such column.

  std::map<std::string, Folder> folders_;
  std::size_t size_bytes_ = 0;
  bool has_entries_ = false;
  bool has_narrow_rows_ = false;  // Some of the texts were written before the last column was known.
};

}  // namespace m31::formats
