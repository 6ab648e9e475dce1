// Two conversions that both the reader of Parquet files and m31-duck apply to the values of a batch (column_batch.h).
// This file needs nothing but headers.
#pragma once

#include <charconv>
#include <cmath>
#include <iterator>
#include <string>
#include <string_view>

#include "kernel/base/strings.h"

namespace m31::data {

// Returns the Float that has the same shortest decimal. The exact value of the cell 0.7 is less than the literal 0.7.
inline double widened(float narrow) {
  double wide = narrow;
  if (!std::isfinite(narrow) || std::trunc(narrow) == narrow) return wide;
  char digits[32];
  std::from_chars(digits, std::to_chars(digits, std::end(digits), narrow).ptr, wide);
  return wide;
}

// REQUIRES: there are 16 bytes.
inline std::string uuid_text(std::string_view bytes) {
  std::string text = hexadecimal({reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()});
  for (const std::size_t at : {8, 13, 18, 23}) text.insert(at, 1, '-');
  return text;
}

}  // namespace m31::data
