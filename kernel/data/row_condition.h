// RowCondition: a test with which a flow's filter begins. A reader may leave out the rows that fail it, if neither it
// nor an earlier condition could raise an error or a warning for them. The filter still tests all rows that it gets.
//
// This file needs nothing but headers, because m31-duck includes it.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace m31::data {

struct RowCondition {
  enum class Test : std::uint8_t {
    less,
    less_equal,
    greater,
    greater_equal,
    equal,
    unequal,
    among,
    not_none,
    exists,
    last = exists
  };
  enum class Kind : std::uint8_t { integer, real, text, date, time, last = time };

  std::string column;
  Test test = Test::exists;
  Kind kind = Kind::integer;
  std::vector<std::string> values;  // A date is written as its number of days, and a time as its nanoseconds.
  auto fields() { return std::tie(column, test, kind, values); }
};

}  // namespace m31::data
