#include "kernel/words/text/utf16.h"

#include <utility>

#include "kernel/base/utf8.h"

namespace m31::words {

char* Utf16::add(char* to, char32_t unit) {
  const bool is_low_half = unit >= 0xdc00 && unit <= 0xdfff;
  if (const char32_t high = std::exchange(high_half_, 0); high != 0) {
    if (is_low_half) return to + encode(0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00), to);
    to += encode(replacement, to);
  }
  if (unit >= 0xd800 && unit <= 0xdbff) {
    high_half_ = unit;
    return to;
  }
  return to + encode(is_low_half ? replacement : unit, to);
}

std::string Utf16::read(std::string_view bytes) {
  // Two bytes give three at most, and a half that waited three more; encode writes four.
  std::string text(bytes.size() / 2 * 3 + 10, '\0');
  char* to = text.data();
  const auto unit_of = [this](unsigned char first, unsigned char second) -> char32_t {
    return order_ == std::endian::big ? first << 8 | second : second << 8 | first;
  };
  std::size_t at = 0;
  if (has_odd_byte_ && !bytes.empty()) {
    has_odd_byte_ = false;
    to = add(to, unit_of(odd_byte_, static_cast<unsigned char>(bytes[at++])));
  }
  for (; at + 1 < bytes.size(); at += 2) {
    const char32_t unit = unit_of(static_cast<unsigned char>(bytes[at]), static_cast<unsigned char>(bytes[at + 1]));
    if (unit < 0x80 && high_half_ == 0) {
      *to++ = static_cast<char>(unit);
    } else {
      to = add(to, unit);
    }
  }
  if (at < bytes.size()) {
    odd_byte_ = static_cast<unsigned char>(bytes[at]);
    has_odd_byte_ = true;
  }
  text.resize(static_cast<std::size_t>(to - text.data()));
  return text;
}

std::string Utf16::end() {
  const bool is_cut = std::exchange(high_half_, 0) != 0 ||
                      (has_odd_byte_ && odd_byte_ != '\n');  // a source may put a line end behind a file
  has_odd_byte_ = false;
  return is_cut ? "\xef\xbf\xbd" : "";
}

}  // namespace m31::words
