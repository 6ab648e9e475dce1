// The frames with which `m31-duck --delta` replays the log of a Delta table (duck_frames.h).
//
// For each file of the log, in order, it gets `file` with the name, `data`, and `end_of_data`. After `end_of_request`,
// it answers with `data` that has a DeltaSnapshot. It may answer with `failure` at any time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace m31::runtime {

struct TableColumn {
  std::string name, type;    // The type is in DuckDB's SQL.
  std::uint64_t leaves = 1;  // A Parquet file has so many columns for it.
  bool is_key = false;       // The table is partitioned by it, so the log has its value for each file.
  auto fields() { return std::tie(name, type, leaves, is_key); }
};

using KeyValues = std::vector<std::optional<std::string>>;  // There is one for each column that is a key.

struct DeltaSnapshot {
  struct File {
    std::string path;  // It is relative to the table's folder.
    KeyValues keys;
    auto fields() { return std::tie(path, keys); }
  };
  std::vector<TableColumn> columns;
  std::vector<File> files;  // They are sorted by path.
  auto fields() { return std::tie(columns, files); }
};

}  // namespace m31::runtime
