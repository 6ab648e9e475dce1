// The contents of the frames with which m31-duck reads Parquet files (duck_frames.h).
//
// A request has a `selection`, a `file` for each file, and `end_of_request`. For each file, the answer has `file` with
// its name, perhaps a `layout`, and `data` for each batch (kernel/data/column_batch.h). It always ends with
// `end_of_request`, also after a `failure`.
//
// Each `wanted_bytes` in the answer gets `bytes` in reply, in the same order. `stop` says that no more replies will
// come for this request.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/data/row_condition.h"
#include "runtime/sidecars/plugins/duck/delta_messages.h"

namespace m31::runtime {

struct ColumnSelection {
  // With `sparse`, the columns that are not named keep their names and places, and are null.
  enum class Columns : std::uint8_t { all, named, sparse, last = sparse } columns = Columns::all;
  std::vector<std::string> names;
  std::vector<data::RowCondition> conditions;
  bool has_rows = true;  // Otherwise, each file yields one batch, which only names its columns.

  // The rest is for a flow that is read in ranges. A mapper may not know yet all that the earlier ranges have found.
  enum class Reader : std::uint8_t { only_one, owner, mapper, last = mapper } reader = Reader::only_one;
  std::vector<std::string> found;  // Earlier files have had these of the named columns.
  auto fields() { return std::tie(columns, names, conditions, has_rows, reader, found); }
};

struct FileOrder {
  enum class Way : std::uint8_t {
    opened,    // The name is a path. A decoder that can open no file fetches it instead.
    streamed,  // All of its bytes follow as `data`, up to `end_of_data`.
    fetched,   // The decoder asks for the bytes that it needs.
    absent,    // There is no file, and `table_columns` describes a table without rows.
    last = absent
  } way = Way::opened;
  std::string name;
  bool is_last = false;  // It is the last file of the flow.

  // These are for a file that is fetched. If it has the same `flow` and name as the one before, it is the same file.
  std::uint64_t flow = 0, text = 0, size_bytes = 0;
  std::uint64_t earlier_from = 0, from = 0, to = 0;  // See vm::RowRange.

  std::uint64_t identity = 0;  // Unless this is 0, a file that is opened must have it (file_identity.h).

  // A file of a Delta table has the columns of that table. If none are given, they are those of the last such file.
  std::optional<KeyValues> table_keys;
  std::vector<TableColumn> table_columns;
  auto fields() {
    return std::tie(way, name, is_last, flow, text, size_bytes, earlier_from, from, to, identity, table_keys,
                    table_columns);
  }
};

struct FileLayout {
  std::uint64_t group_bytes = 0;  // This is the size of the largest row group.
  auto fields() { return std::tie(group_bytes); }
};

struct WantedBytes {
  static constexpr std::uint64_t size_max = std::uint64_t{1} << 20;
  static constexpr std::size_t unanswered_max = 4096;

  std::uint64_t text = 0, offset = 0, size = 0;
  // A decoder begins with these bytes, which are all of a small file, or else usually include the footer.
  static WantedBytes first_of(std::uint64_t text, std::uint64_t file_bytes) {
    constexpr std::uint64_t whole_file_bytes_max = std::uint64_t{256} << 10,
                            usual_footer_bytes = std::uint64_t{64} << 10;
    const std::uint64_t count = file_bytes > whole_file_bytes_max ? usual_footer_bytes : file_bytes;
    return {text, file_bytes - count, count};
  }
  bool operator==(const WantedBytes&) const = default;
  bool lies_within(std::uint64_t file_bytes) const {
    return size > 0 && size <= size_max && offset <= file_bytes && size <= file_bytes - offset;
  }
  auto fields() { return std::tie(text, offset, size); }
};

}  // namespace m31::runtime
