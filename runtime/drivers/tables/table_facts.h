// TableFacts: what the logs of tables say about the files of a flow, for `parquet`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::runtime {

struct TableColumn {
  std::string name, type;    // kernel/formats/parquet/file/table_types.h has the syntax of the type.
  std::uint64_t unused = 0;  // Checkpoints have a number here.
  bool is_key = false;       // The table is partitioned by it, so the log has its value for each file.
  bool is_mapped() const { return type.starts_with("as "); }
  auto fields() { return std::tie(name, type, unused, is_key); }
};

using KeyValues = std::vector<std::optional<std::string>>;  // There is one for each column that is a key.

struct TableFacts {
  struct File {
    std::uint64_t text = 0, schema = 0;  // These are its numbers among the files of the flow, and among the schemas.
    KeyValues keys;
    std::string deleted_rows;  // See parquet::DeletedRows.
    auto fields() { return std::tie(text, schema, keys, deleted_rows); }
  };
  std::vector<std::vector<TableColumn>> schemas;
  std::vector<File> files;  // They are in the order of the flow.
  std::string refusal;      // Unless it is empty, the files would give wrong rows.

  bool empty() const { return schemas.empty() && refusal.empty(); }
  bool is_one_table(std::size_t texts) const { return schemas.size() == 1 && files.size() == texts; }
  const File* find(std::size_t text) const;  // Returns null for a file that is in no log.
  void append(TableFacts later, std::size_t earlier_texts);
  // Returns whether the files alone, without their log, would give wrong rows or names.
  bool needs_log() const;

  // This is their form at the end of a checkpoint's description of files. The deleted rows come last, if there are any.
  std::string encode() const;
  bool decode(std::string_view bytes);
  auto fields() { return std::tie(schemas, files, refusal); }
};

}  // namespace m31::runtime
