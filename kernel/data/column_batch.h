// The form of the rows that are decoded from Parquet files, or that a helper sends for a query. Each batch describes
// itself, so a flow can be split between any two of them. Values on their way to or from Python are a count and one
// column (python/m31/_format.py).
//
//   batch     a BatchTag, and then rows, a warning, or the name of a wanted column that a file was found to have
//   warning   the file's name, and then the message
//   rows      the file's name, the number of its rows before these, the number of rows, and a record column;
//             if rows were left out, a column with the number of each row in the file follows, counted from 0
//   column    a ColumnKind, whether it has nulls, then a bit for each row that is not null, and then the data
//   integers  their width in bytes, which is 1, 2, 4, 8 or 16, and then a signed number for each row
//   offsets   4 bytes for the start of each row, and 4 more for the end of the last one
//
// Names are sized, and counts are varints. Bitmaps, numbers and offsets have the layout of Arrow's buffers, but are not
// aligned. This file needs nothing but headers.
#pragma once

#include <cstddef>
#include <cstdint>

namespace m31::data {

inline constexpr std::size_t batch_bytes_max = std::size_t{64} << 20, batch_rows_max = 2048;
inline constexpr std::size_t python_value_bytes_max = std::size_t{1} << 30;

enum class BatchTag : std::uint8_t {
  rows,
  warning,
  found_column,
  rows_without_keys  // The folders in the file's name are not columns, because its table has renamed those.
};

enum class ColumnKind : std::uint8_t {
  none,      // Every row is null, and there is no data. Inside of a cell, it has to have its bits.
  boolean,   // Each row has a bit.
  real,      // Each row has 8 bytes.
  integer,   // This kind and the next four have integers. Those of a duration or a date have at most 8 bytes.
  duration,  // nanoseconds
  date,      // days since 1970; the least and the greatest number of 32 bits mean infinity
  time,      // A varint with the units in a second comes first. With 8 bytes, it has infinities too.
  decimal,   // A varint with the scale comes first.
  text,      // The offsets are followed by the bytes.
  bytes,
  list,        // The offsets are followed by a column of the items.
  map,         // This is a list whose items are records of a key and a value.
  record,      // The number of fields comes first, and then the name and the column of each.
  zoned_time,  // This is a time, before which comes the name of its zone. That is empty if it has none.
  // Only Python's values have the following five kinds.
  tuple,       // This is a record whose names are empty.
  range,       // This is a tuple of two integers without nulls.
  set,         // This is a list without repetitions.
  string_map,  // This is a map whose keys are text without nulls.
  table,       // This is a list of records, which is a DataFrame or the like in Python.
  mixed,  // The number of parts and the part of each row (integers) are followed by a column of each part's own rows.
  time_of_day,  // This is a duration since midnight.
  json,  // This is text with JSON. On its way to m31-duck, it is a collection or a value that no other kind holds.
  long_decimal,  // This is text with a number that may have more than 38 digits. Parquet and databases have it.
  // Only the tables that are sent to m31-duck have the following kinds (batch_table.h).
  spelt_real,    // The numbers are followed by a CellFormat of 2 bytes for each row.
  missing_word,  // This is text such as NA, in a column whose type was not known yet.
  last = missing_word
};

}  // namespace m31::data
