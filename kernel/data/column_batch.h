// The form in which m31-duck sends the rows of Parquet files. Each batch of rows is a line that describes itself, so a
// flow can be split between any two of them.
//
//   line     a tag, the bytes in pieces (append_batch_line), a full stop, and a newline
//   rows     the file's name, the number of its rows before these, the number of rows, and a record column
//   failure  an ErrorKind, and the message
//   warning  the message
//   column   a ColumnKind, whether it has nulls, then a bit for each row that is not null, and then the data
//
// Names are sized, counts are varints, and arrays are little-endian. It needs nothing but headers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace m31::data {

inline constexpr char batch_rows_tag = 'R', batch_failure_tag = 'F', batch_warning_tag = 'W';

enum class ColumnKind : std::uint8_t {
  none,     // Every row is null, and there is no data.
  boolean,  // Each row has 8 bytes, as in the next five kinds.
  integer,
  real,
  duration,      // nanoseconds
  date,          // days since 1970; the least and the greatest number mean infinity
  time,          // A varint with the units in a second comes first. Infinity is as for a date.
  wide_integer,  // Each row has 16 bytes.
  decimal,       // A varint with the scale comes first, and then each row has 16 bytes.
  text,          // Each row has 4 bytes for the end of its bytes, which follow.
  bytes,
  list,    // Each row has 4 bytes for the end of its items, which follow as a column.
  map,     // This is a list whose items are records of a key and a value.
  record,  // The number of fields comes first, and then the name and the column of each.
  last = record
};

// A piece is what lies between two newlines. Its size comes first, six bits in a byte, in bytes from 0x80 on.
inline void append_batch_line(char tag, std::string_view bytes, std::string& to) {
  to += tag;
  for (bool is_last = false; !is_last;) {
    const std::size_t size = std::min(bytes.find('\n'), bytes.size());
    std::size_t rest = size;
    for (; rest >= 64; rest >>= 6) to += static_cast<char>(0xc0 | (rest & 63));
    (to += static_cast<char>(0x80 | rest)) += bytes.substr(0, size);
    is_last = size == bytes.size();
    bytes.remove_prefix(is_last ? size : size + 1);
  }
  to += ".\n";
}

// `line` is without its tag and its newline. Returns false if it is malformed.
inline bool read_batch_line(std::string_view line, std::string& bytes) {
  bytes.clear();
  while (line.size() > 1) {
    std::uint64_t size = 0;
    bool has_more = true;
    for (unsigned shift = 0; has_more && shift < 48 && !line.empty(); shift += 6, line.remove_prefix(1)) {
      size |= std::uint64_t{line[0] & 63U} << shift;
      has_more = (line[0] & 0x40) != 0;
    }
    if (size >= line.size()) return false;
    (bytes += line.substr(0, size)) += '\n';
    line.remove_prefix(size);
  }
  if (bytes.empty() || line != ".") return false;
  bytes.pop_back();
  return true;
}

}  // namespace m31::data
