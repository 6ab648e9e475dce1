// RowEncoder: turns the rows of `host.save` and `fs.save` into text, straight from their heap. A table comes out as
// `toCsv` or `toTsv` would write it, however its rows were divided among mappers.
//
// Its functions throw UnsavableRow.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/formats/saving/row_keys.h"
#include "kernel/formats/saving/saved_part.h"

namespace m31::words {

class RowEncoder {
 public:
  RowEncoder(SaveFormat format, bool is_for_spreadsheet, RowKeys keys);
  void write_to(std::string& bytes) const;
  static std::optional<RowEncoder> decode(std::string_view bytes);

  void add(vm::Held declared, vm::Held key);
  void add(const SavedPart& part);  // A mapper has encoded it.
  // These come after the last row. A table without rows still has a header, and a column without values its type.
  void add_columns(const types::Type* row);
  void declare_types(const types::Type* record);

  bool has_columns() const { return is_table_format(part_.format) || part_.format == SaveFormat::parquet; }
  bool computes_keys() const { return keys_.is_computed(); }
  std::string about_renamed_column() const;  // It is empty if all columns keep their names.
  std::size_t size_bytes() const { return size_bytes_; }
  bool is_full() const;
  std::string take_part();  // Returns an encoded SavedPart with the rows that were added since the last call.

 private:
  static constexpr std::uint32_t is_key = UINT32_MAX;
  std::string& text_of_folder(const std::string& folder);
  std::uint32_t column_of(std::string_view name);
  void add_unnamed_columns(std::size_t count);
  void note_rows(SavedPart::Rows rows);
  void find_cells(vm::Held declared, vm::Held row);
  void find_record_cells(vm::Held row);
  void find_map_cells(vm::Held row);
  void write_line(vm::Held declared, vm::Held row, std::string& to) const;
  void write_table_row(std::string& to);
  void write_json_row(vm::Held declared, vm::Held row, std::string& to) const;
  void write_parquet_row(std::string& to);
  [[noreturn]] void refuse_cell(std::size_t column, const std::string& reason) const;

  const bool is_for_spreadsheet_;
  RowKeys keys_;
  SavedPart part_;  // It has no sections.
  std::unordered_map<std::string, std::uint32_t> by_name_;
  std::vector<std::string> parquet_keys_;
  const types::Type* last_record_ = nullptr;
  std::vector<std::uint32_t> last_places_;  // These are the columns of its fields.
  std::vector<vm::Held> cells_;             // The type is null where the row has no such column.

  std::map<std::string, std::string> texts_;  // There is one for each folder.
  std::size_t size_bytes_ = 0;
  bool has_narrow_rows_ = false;  // Some of the texts were written before the last column was known.
};

}  // namespace m31::words
