#include "kernel/assist/source_question.h"

#include <algorithm>

#include "kernel/assist/place.h"
#include "kernel/base/utf8.h"

namespace m31::assist {

std::string_view source_asked_for(std::string_view cell) {
  cell = words::trim(cell);
  const std::string_view name = cell.starts_with("??") ? words::trim(cell.substr(2))
                                : cell.ends_with("??") ? cell.substr(0, cell.size() - 2)
                                                       : std::string_view();
  return std::ranges::all_of(name, [](char byte) { return byte == '.' || is_word_byte(byte); }) ? name
                                                                                                : std::string_view();
}

}  // namespace m31::assist
