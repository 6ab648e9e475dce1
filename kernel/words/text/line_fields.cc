#include "kernel/words/text/line_fields.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "kernel/words/text/byte_masks.h"

namespace m31::words {
namespace {

constexpr std::size_t masked_bytes = 16;

// Applies `mask_at` to up to 16 bytes from `at` on, without reading beyond the line.
template <class MaskAt>
[[gnu::always_inline]] inline unsigned mask_within(std::string_view line, std::size_t at, MaskAt mask_at) {
  const std::size_t left = line.size() - at;
  if (left >= masked_bytes) return mask_at(&line[at]);
  if (line.size() >= masked_bytes) return mask_at(&line[line.size() - masked_bytes]) >> (masked_bytes - left);
  char padded[masked_bytes] = {};
  line.copy(padded, left);
  return mask_at(padded) & ((1U << left) - 1);
}

unsigned mask_of_visible_bytes(const char* bytes) {
  return 0xFFFF ^
         (mask_of_equal_bytes(bytes, ' ') | mask_of_equal_bytes(bytes, '\t') | mask_of_equal_bytes(bytes, '\r'));
}

}  // namespace

LineFields::LineFields(const std::vector<std::size_t>& numbers, std::string separator)
    : separator_(std::move(separator)), fields_(numbers.size()) {
  for (std::size_t i = 0; i < numbers.size(); ++i) wanted_.emplace_back(numbers[i], i);
  std::ranges::sort(wanted_);
}

// Returns whether more fields are wanted.
inline bool LineFields::note(std::string_view field) {
  for (const std::size_t number = seen_++; wanted_[found_].first == number;) {
    fields_[wanted_[found_].second] = field;
    if (++found_ == wanted_.size()) return false;
  }
  return true;
}

void LineFields::split_at_blanks(std::string_view line) {
  const char* begin = nullptr;
  for (std::size_t at = 0; at < line.size(); at += masked_bytes) {
    const unsigned visible = mask_within(line, at, mask_of_visible_bytes);
    for (unsigned edges = (visible ^ (visible << 1 | (begin ? 1 : 0))) & 0xFFFF; edges != 0; edges &= edges - 1) {
      const char* const edge = line.begin() + at + std::countr_zero(edges);
      if (begin && !note({begin, edge})) return;
      begin = begin ? nullptr : edge;
    }
  }
  if (begin) note({begin, line.end()});
}

void LineFields::split_at_byte(std::string_view line) {
  const auto mask_at = [separator = separator_[0]](const char* bytes) { return mask_of_equal_bytes(bytes, separator); };
  const char* begin = line.begin();
  for (std::size_t at = 0; at < line.size(); at += masked_bytes)
    for (unsigned ends = mask_within(line, at, mask_at); ends != 0; ends &= ends - 1) {
      const char* const end = line.begin() + at + std::countr_zero(ends);
      if (!note({begin, end})) return;
      begin = end + 1;
    }
  note({begin, line.end()});
}

void LineFields::split_at_string(std::string_view line) {
  while (!line.empty()) {
    const auto* end = static_cast<const char*>(memmem(line.data(), line.size(), separator_.data(), separator_.size()));
    if (!note({line.begin(), end ? end : line.end()}) || !end) return;
    line = {end + separator_.size(), line.end()};
  }
}

const std::vector<std::string_view>& LineFields::of(std::string_view line) {
  seen_ = found_ = 0;
  separator_.empty() ? split_at_blanks(line) : separator_.size() == 1 ? split_at_byte(line) : split_at_string(line);
  for (; found_ < wanted_.size(); ++found_) fields_[wanted_[found_].second] = {};
  return fields_;
}

}  // namespace m31::words
