// SavedPart: some rows of `host.save` or `fs.save`, encoded. A mapper hands one to the owner of its flow, and the owner
// hands one to the host. The columns of a later part always begin with those of the owner's earlier ones.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/data/exchange.h"
#include "kernel/data/file_compression.h"
#include "kernel/formats/saving/parquet_type.h"

namespace m31::formats {

enum class SaveFormat : std::uint8_t { lines, csv, tsv, json_lines, json, parquet, database, last = database };

constexpr bool is_table_format(SaveFormat format) { return format == SaveFormat::csv || format == SaveFormat::tsv; }
constexpr bool is_json_format(SaveFormat format) {
  return format == SaveFormat::json || format == SaveFormat::json_lines;
}
constexpr bool has_column_types(SaveFormat format) { return format >= SaveFormat::parquet; }
constexpr data::Table table_form_of(SaveFormat format) {
  return format == SaveFormat::tsv ? data::Table::tsv : data::Table::csv;
}

// Returns what the endings of a name such as "a.csv.gz" say. Any other name means lines.
struct FileKind {
  SaveFormat format = SaveFormat::lines;
  data::FileCompression compression = data::FileCompression::none;

  static FileKind of(std::string_view path);
};

struct SavedPart {
  enum class Rows : std::uint8_t { unknown, named, positional, last = positional };
  struct Section {
    std::string folder;  // This is empty, or has the keys, as in "year=2026/month=3/".
    // In a JSON array, each row begins with a comma. For Parquet, these are batches (kernel/data/batch_table.h).
    // database_cells.h has the rows for a database.
    std::string_view text;
    auto fields() { return std::tie(folder, text); }
  };

  SaveFormat format = SaveFormat::lines;
  bool has_keys = false;
  Rows rows = Rows::unknown;
  std::vector<std::string> columns;
  // The file begins with this line. For a database, it has the declared DatabaseKind of each column instead.
  std::string header;
  std::vector<ParquetType> types;  // For Parquet, there is one for each column.
  std::vector<Section> sections;
  auto fields() { return std::tie(format, has_keys, rows, columns, header, types, sections); }
};

}  // namespace m31::formats
