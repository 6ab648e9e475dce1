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
    only_dates,  // It rules nothing out, but anything else than a date raises an error.
    joins,       // The next step drops a row unless this is an Int between the two values.
    contains,    // The value is a part of this string.
    any_of,      // All conditions of at least one alternative hold. It has no column.
    unknown,     // The rest of an alternative may do anything, so no later condition can be used.
    last = unknown
  };
  // The test applies to this part of a date or a time.
  enum class Part : std::uint8_t { whole, year, month, day, date, hour, last = hour };
  enum class Kind : std::uint8_t { integer, real, text, date, time, last = time };

  std::string column;
  Test test = Test::exists;
  Kind kind = Kind::integer;
  std::vector<std::string> values;  // A date is written as its number of days, and a time as its nanoseconds.
  Part part = Part::whole;
  std::vector<std::vector<RowCondition>> alternatives;
  auto fields() { return std::tie(column, test, kind, values, part, alternatives); }
};

// The compiler passes conditions to `parquet.where` as a flat list. An item with the test `any_of` has one of these
// marks in the place of its part.
enum class AlternativeMark : std::uint8_t { first, next, end };

}  // namespace m31::data
