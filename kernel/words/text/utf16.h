// Utf16: text in UTF-16, as Windows programs save it, in UTF-8. Halves of surrogate pairs that stand alone become
// U+FFFD.
//
// Owned by one reader.
#pragma once

#include <bit>
#include <string>
#include <string_view>

namespace m31::words {

class Utf16 {
 public:
  explicit Utf16(std::endian order) : order_(order) {}
  // What the bytes say, without what later ones may complete.
  std::string read(std::string_view bytes);
  // What is left when no more come.
  std::string end();

 private:
  char* add(char* to, char32_t unit);

  std::endian order_;
  char32_t high_half_ = 0;  // the first half of a pair, whose second has to come
  unsigned char odd_byte_ = 0;
  bool has_odd_byte_ = false;
};

}  // namespace m31::words
