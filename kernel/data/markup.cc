#include "kernel/data/markup.h"

#include <sodium/utils.h>

#include <cstdint>

#include "kernel/base/utf8.h"

namespace m31::data {

namespace {

constexpr std::string_view replacement = "\xef\xbf\xbd";

struct Character {
  char32_t code;
  bool is_well_formed;
  std::string_view bytes;
};

Character next(std::string_view& text) {
  const words::Decoded found = words::decode(text.data(), text.data() + text.size());
  const Character made{found.cp, found.well_formed, text.substr(0, found.size)};
  text.remove_prefix(found.size);
  return made;
}

}  // namespace

std::string well_formed(std::string_view text) {
  std::string made;
  made.reserve(text.size());
  while (!text.empty()) {
    const Character each = next(text);
    made += each.is_well_formed ? each.bytes : replacement;
  }
  return made;
}

std::string escaped(std::string_view text, std::size_t characters_max) {
  std::string made;
  for (std::size_t count = 0; !text.empty(); ++count) {
    if (count == characters_max) return made + "…";
    const Character each = next(text);
    switch (each.code) {
      case '&': made += "&amp;"; continue;
      case '<': made += "&lt;"; continue;
      case '>': made += "&gt;"; continue;
      case '"': made += "&quot;"; continue;
      case '\'': made += "&#39;"; continue;
      default: break;
    }
    if (!each.is_well_formed || each.code == 0xfffe || each.code == 0xffff) made += replacement;
    else if (each.code < 0x20 || (each.code >= 0x7f && each.code < 0xa0)) made += ' ';
    else made += each.bytes;
  }
  return made;
}

std::string base64(std::string_view bytes) {
  std::string made(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  sodium_bin2base64(made.data(), made.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), sodium_base64_VARIANT_ORIGINAL);
  made.pop_back();   // It ends with a NUL.
  return made;
}

}  // namespace m31::data
