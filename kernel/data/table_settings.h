// TableSettings: how much of a table the user wants to see, as set by `shell.tables`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <tuple>

namespace m31::data {

struct TableSettings {
  std::size_t rows = 0;  // 0 shows as many rows as the front end has room for.
  int digits = -1;       // Digits after the decimal point; -1 shows nine significant digits.

  // Returns the settings for the numbers that a program has passed.
  static TableSettings of(std::size_t rows, std::int64_t digits) {
    return {rows, static_cast<int>(std::clamp<std::int64_t>(digits, -1, 17))};
  }
  auto fields() { return std::tie(rows, digits); }
};

}  // namespace m31::data
