// RowRequest: which rows and columns of which Parquet files are to be read. A mapper on an agent is sent one for each
// range of rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/data/row_condition.h"
#include "runtime/drivers/tables/table_facts.h"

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
  std::string name;
  std::uint64_t text = 0;                            // This is its number among the inputs of the source.
  bool is_last = false;                              // It is the last file of the flow.
  std::uint64_t earlier_from = 0, from = 0, to = 0;  // See vm::RowRange.

  // These are for a file of a Delta table.
  std::optional<std::uint64_t> schema;
  KeyValues keys;
  std::string deleted_rows;
  auto fields() { return std::tie(name, text, is_last, earlier_from, from, to, schema, keys, deleted_rows); }
};

struct RowRequest {
  ColumnSelection selection;
  std::vector<FileOrder> files;
  // If there is no file, the first of these describes a table without rows.
  std::vector<std::vector<TableColumn>> schemas;
  auto fields() { return std::tie(selection, files, schemas); }
};

}  // namespace m31::runtime
