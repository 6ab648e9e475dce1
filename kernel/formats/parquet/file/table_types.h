// The columns of a Delta table, which may have gained or renamed columns and fields since a file was written.
//
// Checkpoints of sessions store their types, in this syntax:
//
//   type    bigint, varchar, decimal(9, 2) and so on | type[] | map(type, type) | struct("name" column, ...)
//   column  type | as "stored name" type | as 7 "stored name" type
//
// The last two are for column mapping, by name or by the number that a file gives to each field.
#pragma once

#include <string>
#include <string_view>

#include "kernel/formats/parquet/file/batch_writer.h"

namespace m31::parquet {

Field parse_table_column(std::string name, std::string_view type);  // The result has no leaves.

// Returns that column with the leaves of the matching field of this record. Whatever the record lacks stays null.
Field find_table_column(Field column, const Field& record);

// Reads the value of a partition column, as the log spells it.
Constant constant_of(const Field& column, std::string_view text);

}  // namespace m31::parquet
