#include "kernel/words/text/windows_1252.h"

#include <algorithm>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

// Of the bytes 0x80 to 0x9F; 0: none. The others are those of Unicode.
constexpr char16_t letters[] = {0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
                                0x2039, 0x0152, 0,      0x017d, 0,      0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
                                0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178};

char32_t letter_of(unsigned char byte) { return byte < 0x80 || byte > 0x9f ? byte : letters[byte - 0x80]; }

}  // namespace

bool is_windows_1252(std::string_view text) {
  return std::ranges::none_of(text, [](char c) { return c != 0 && letter_of(static_cast<unsigned char>(c)) == 0; });
}

void append_windows_1252(std::string& out, std::string_view text) {
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const char32_t letter = letter_of(byte);
    char bytes[4];
    out.append(bytes, encode(letter == 0 ? byte : letter, bytes));
  }
}

}  // namespace m31::words
