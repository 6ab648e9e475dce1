// The form in which m31-duck is sent a table, to save it or to query it. A stream has a BatchTable and then batches,
// each after its size in four bytes. A batch is a number of rows and a record column (column_batch.h).
//
// The types of a saved table are only known after its last row. So a batch has the cells as they are, and the
// BatchTable specifies what they become. A name occurs in a batch once for each kind of its cells, and each row has a
// value in at most one of those columns. Null rows only have their bits, and no data, so sparse tables stay small.
// Integers are at most 8 bytes wide, and times count nanoseconds.
//
// This file needs nothing but headers, because m31-duck includes it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::data {

struct BatchTable {
  // A cell of any kind can become `json`. The other forms only take the kinds that they hold exactly, except that
  // `real` takes integers and durations.
  enum class Form : std::uint8_t {
    boolean,
    integer,
    real,
    decimal,
    date,
    utc_time,  // This one and the next count microseconds.
    time,
    time_ns,
    duration,
    bytes,
    text,
    json,
    last = json
  };
  struct Column {
    std::string name;
    Form form = Form::text;
    std::uint8_t digits = 0, scale = 0;  // These are for a decimal.
    bool keeps_missing_words = false;    // Otherwise cells such as NA become null.
    auto fields() { return std::tie(name, form, digits, scale, keeps_missing_words); }
  };

  std::vector<Column> columns;
  std::string selected;  // These expressions of SQL make the table from the columns, which they call c0, c1, and so on.
  auto fields() { return std::tie(columns, selected); }
};

inline void append_with_size(std::string_view item, std::string& to) {
  const auto size = static_cast<std::uint32_t>(item.size());
  to.append(reinterpret_cast<const char*>(&size), sizeof size) += item;
}

}  // namespace m31::data
