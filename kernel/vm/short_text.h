// Texts of up to 16 bytes, as most keys and words are, as two machine words: made, compared and hashed without a call
// and without a branch on their length. A Str is padded to whole words, with anything.
#pragma once

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/vm/layout.h"

namespace m31::vm {

struct ShortText {
  static constexpr std::size_t bytes_max = 16;
  static constexpr std::size_t exact_bytes_max = 7;  // no other text has the hash of such a one
  static constexpr std::uint64_t each_byte = 0x0101010101010101;

  std::uint64_t low, high;  // zero behind the text
  std::size_t size;

  static bool fits(std::size_t size) { return size - 1 < bytes_max; }
  static bool is_one(Slot string) { return object(string)->kind() == ObjectKind::str && fits(object(string)->high()); }
  // REQUIRES: fits, and the bytes can be read up to a multiple of 8.
  [[gnu::always_inline]] static ShortText at(const char* bytes, std::size_t size) {
    const std::uint64_t last = ~std::uint64_t{0} >> (-size % 8 * 8), has_two = -std::uint64_t{size > 8};
    return {words::load64(bytes) & (last | has_two), words::load64(bytes + (has_two & 8)) & last & has_two, size};
  }
  static ShortText of(Slot string) { return at(as<Str>(string)->bytes, object(string)->high()); }  // REQUIRES: is_one
  // REQUIRES: fits.
  static ShortText of(std::string_view text) {
    const std::size_t size = text.size();
    if (size > 8) return {words::load64(text.data()), words::load64(&text[size - 8]) >> (128 - 8 * size), size};
    const auto byte = [&](std::size_t i) { return std::uint64_t{static_cast<unsigned char>(text[i])} << 8 * i; };
    if (size < 4) return {byte(0) | byte(size / 2) | byte(size - 1), 0, size};
    std::uint32_t first = 0, last = 0;
    std::memcpy(&first, text.data(), 4);
    std::memcpy(&last, &text[size - 4], 4);
    return {first | std::uint64_t{last} << 8 * (size - 4), 0, size};
  }

  bool operator==(const ShortText&) const = default;
  bool is_ascii() const { return ((low | high) & 0x80 * each_byte) == 0; }

  // With the case of the 26 letters from `first` on flipped. REQUIRES: is_ascii.
  ShortText with_case_flipped(char first) const {
    return {low ^ letters_in(low, first) >> 2, high ^ letters_in(high, first) >> 2, size};
  }
  // The top bit of each byte that is one of them. Bytes from 0x80 on spoil those behind them.
  static std::uint64_t letters_in(std::uint64_t word, char first) {
    return (word + (0x80 - first) * each_byte) & ~(word + (0x80 - first - 26) * each_byte) & 0x80 * each_byte;
  }

  // Of exact ones each step can be undone, and bit 1 is clear, which all other texts have set.
  std::uint64_t hash() const {
    const auto product = static_cast<unsigned __int128>(low ^ 0xa0761d6478bd642f) * (high ^ 0xe7037ed1a0b428db);
    const std::uint64_t is_exact = -std::uint64_t{size <= exact_bytes_max};
    const auto folded = static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
    return mixed((low << 3 & is_exact) + (folded & ~is_exact) + size) | (~is_exact & 2);
  }
  static std::uint64_t mixed(std::uint64_t bits) {
    bits = bits * 0xbf58476d1ce4e5b9 << 2 >> 2;
    bits ^= bits >> 31;
    return bits * (std::uint64_t{0x9e3779b97f4a7c15} << 2) | 1;
  }
  static bool is_exact_one(Slot string) {
    return object(string)->kind() == ObjectKind::str && object(string)->high() - 1 < exact_bytes_max;
  }
  // As of(string).hash(), in fewer steps. REQUIRES: is_exact_one.
  static std::uint64_t exact_hash(Slot string) {
    const std::uint64_t size = object(string)->high();
    return mixed((words::load64(as<Str>(string)->bytes) << (64 - 8 * size) >> (61 - 8 * size)) + size);
  }

  [[gnu::always_inline]] Slot make(Heap& heap, std::uint64_t flags = 0) const {
    const std::size_t second = size > 8 ? 8 : 0;
    auto* str = static_cast<Str*>(allocate(heap, sizeof(Str) + 8 + second));
    str->header = header_of(ObjectKind::str, flags | (is_ascii() ? flag_ascii : 0), 0, size);
    std::memcpy(str->bytes + second, &high, 8);
    std::memcpy(str->bytes, &low, 8);
    return slot_of(str);
  }
};

// Returns a String in an Any, as the cell of a table with this format. One allocation makes both.
[[gnu::always_inline]] inline Slot make_short_cell(Heap& heap, ShortText text, std::uint16_t format) {
  const std::size_t second = text.size > 8 ? 8 : 0;
  auto* const box = static_cast<Box*>(allocate(heap, sizeof(Box) + sizeof(Str) + 8 + second));
  auto* const str = reinterpret_cast<Str*>(box + 1);
  str->header = header_of(ObjectKind::str, text.is_ascii() ? flag_ascii : 0, 0, text.size);
  std::memcpy(str->bytes + second, &text.high, 8);
  std::memcpy(str->bytes, &text.low, 8);
  *box = {
      {header_of(ObjectKind::box, flag_ref_items, format)}, types::basic(types::TypeKind::string)->id, slot_of(str)};
  return slot_of(box);
}

// As slice_string, without a call where the slice is short. REQUIRES: a String.
[[gnu::always_inline]] inline Slot slice_in_line(Heap& heap, Slot string, std::size_t from, std::size_t size) {
  const std::string_view whole = text_of(string);
  if (!ShortText::fits(size) || from + size < 8) return slice_string(heap, string, from, size);
  // Reads backwards from its end, so that nothing behind the text is touched.
  const std::uint64_t last = words::load64(&whole[from + size - 8]) >> (-size % 8 * 8),
                      has_two = -std::uint64_t{size > 8};
  return ShortText{(words::load64(&whole[from & has_two]) & has_two) | (last & ~has_two), last & has_two, size}.make(
      heap);
}

}  // namespace m31::vm
