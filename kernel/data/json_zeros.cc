#include "kernel/data/json_zeros.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace m31::data {
namespace {

constexpr std::size_t shortest_bytes = std::string_view("0e309").size();

// This has no branches, so that the compiler turns a loop over it into vector instructions.
unsigned char may_begin_such_exponent(const char* at) {
  const auto is_digit = [](char c) { return static_cast<unsigned char>(c - '0') <= 9; };
  return static_cast<unsigned char>((at[0] == '0') & ((at[1] | 0x20) == 'e') & is_digit(at[3]) & is_digit(at[4]));
}

bool may_have_such_exponent(std::span<const char> json) {
  constexpr std::size_t block_bytes = 32;
  unsigned char found = 0;
  std::size_t at = 0;
  for (; found == 0 && at + block_bytes + shortest_bytes <= json.size(); at += block_bytes)
    for (std::size_t i = 0; i < block_bytes; ++i) found |= may_begin_such_exponent(json.data() + at + i);
  for (; found == 0 && at + shortest_bytes <= json.size(); ++at) found = may_begin_such_exponent(json.data() + at);
  return found != 0;
}

}  // namespace

void mend_exponents_of_zeros(std::span<char> json) {
  if (!may_have_such_exponent(json)) return;
  const std::string_view text(json.data(), json.size());
  const auto end_of = [&](std::string_view run, std::size_t from) {
    return std::min(text.find_first_not_of(run, from), text.size());
  };
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\';
    } else if (text[at] >= '0' && text[at] <= '9') {
      const std::size_t mark = end_of("0.", at), end = end_of("0123456789.eE+-", at);
      if (mark < end && (text[mark] | 0x20) == 'e')
        std::replace_if(
            &json[mark], json.data() + end, [](char c) { return c >= '1' && c <= '9'; }, '0');
      at = end - 1;
    }
  }
}

}  // namespace m31::data
