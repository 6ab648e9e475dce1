// The meaning of single stored values, for the types that are not simply integers, doubles or strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/formats/parquet/file/field.h"

namespace m31::parquet {

// These two take a number in two's complement, with its most significant byte first.
std::optional<__int128> decimal_digits(std::string_view stored);  // Returns nothing if it does not fit.
std::string spelt_decimal(std::string_view stored, unsigned scale);

// Takes a time of twelve bytes, and returns the leaf's units since 1970.
__int128 wide_time(const Field& leaf, std::string_view stored);

// Returns the 64 bits of a plain value of a leaf that has numbers. For any other decimal or time, it returns the
// nearest number that fits.
std::int64_t number_of_plain(const Field& leaf, std::string_view stored);

struct Interval {
  std::int32_t months = 0, days = 0;
  std::uint32_t ms = 0;

  std::optional<std::int64_t> nanoseconds() const;  // Returns nothing unless it is a Duration.
  std::string text() const;                         // Returns a string such as "1 year 2 days 03:00:00".
};

}  // namespace m31::parquet
