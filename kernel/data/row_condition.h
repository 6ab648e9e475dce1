// RowCondition: a test with which a flow's filter begins. A reader may leave out the rows that fail it, if neither it
// nor an earlier condition could raise an error or a warning for them. The filter still tests all rows that it gets.
//
// This file needs nothing but headers, because m31-duck includes it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/varint.h"

namespace m31::data {

struct RowCondition {
  enum class Test : std::uint8_t { less, less_equal, greater, greater_equal, equal, unequal, among, not_none, exists };
  enum class Kind : std::uint8_t { integer, real, text, date, time };

  std::string column;
  Test test = Test::exists;
  Kind kind = Kind::integer;
  std::vector<std::string> values;  // A date is written as its number of days, and a time as its nanoseconds.

  std::string encode() const {
    std::string bytes{static_cast<char>(test), static_cast<char>(kind)};
    write_sized(column, bytes);
    for (const std::string& value : values) write_sized(value, bytes);
    return bytes;
  }
  // REQUIRES: the bytes come from `encode`.
  static RowCondition decode(std::string_view bytes) {
    RowCondition condition{.test = static_cast<Test>(bytes[0]), .kind = static_cast<Kind>(bytes[1])};
    bytes.remove_prefix(2);
    std::string_view part;
    if (read_sized(bytes, part)) condition.column = part;
    while (read_sized(bytes, part)) condition.values.emplace_back(part);
    return condition;
  }
};

}  // namespace m31::data
