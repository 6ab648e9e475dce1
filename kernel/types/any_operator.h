// The first argument of the native function `any.binary` is an operator. For arithmetic, the names of the columns that
// its two operands read may follow, each after a zero byte, so that the error about a missing value can name one.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/strings.h"

namespace m31::core {

inline std::string with_columns(std::string_view name, std::string_view left, std::string_view right) {
  return std::string(name) + '\0' + std::string(left) + '\0' + std::string(right);
}

inline std::string_view without_columns(std::string_view text) {
  return text.size() < 3 ? text : text[1] == '\0' ? text.substr(0, 1) : text[2] == '\0' ? text.substr(0, 2) : text;
}

inline std::string_view column_of_operand(std::string_view text, bool is_left) {
  take_part(text, '\0');
  const std::string_view left = take_part(text, '\0');
  return is_left ? left : text;
}

}  // namespace m31::core
