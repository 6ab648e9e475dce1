// RecordBytes: a buffer to which a few bytes at a time are appended. Unlike with std::string, that needs no call, which
// matters because a sort does it several times for each cell.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <vector>

#include "kernel/data/varint.h"

namespace m31::dataflow {

class RecordBytes {
 public:
  std::string_view view() const { return {bytes_.data(), size_}; }
  std::size_t size() const { return size_; }
  void clear() { size_ = 0; }

  // Appends the first bytes of a number, as they lie in memory.
  template <class Number>
  [[gnu::always_inline]] void add(Number number, std::size_t size = sizeof(Number)) {
    std::memcpy(room(sizeof number), &number, sizeof number);
    size_ += size;
  }
  [[gnu::always_inline]] void add_byte(unsigned byte) { add(static_cast<std::uint8_t>(byte)); }
  [[gnu::always_inline]] void add_varint(std::uint64_t number) {
    size_ = data::write_varint(number, room(data::varint_bytes_max)) - bytes_.data();
  }
  [[gnu::always_inline]] void add_text(std::string_view text) {
    char* const to = room(text.size());
    size_ += text.size();
    if (!copies_in_halves<8>(text, to) && !copies_in_halves<16>(text, to) && !copies_in_halves<4>(text, to))
      text.copy(to, text.size());
  }

 private:
  // Two copies of a fixed size, which may overlap, are quicker than a call.
  template <std::size_t half>
  [[gnu::always_inline]] static bool copies_in_halves(std::string_view text, char* to) {
    if (text.size() - half > half) return false;
    std::memcpy(to, text.begin(), half);
    std::memcpy(to + text.size() - half, text.end() - half, half);
    return true;
  }
  [[gnu::always_inline]] char* room(std::size_t size) {
    if (bytes_.size() - size_ < size) [[unlikely]]
      grow(size);
    return bytes_.data() + size_;
  }
  [[gnu::noinline]] void grow(std::size_t size) { bytes_.resize(std::max<std::size_t>({size_ + size, 2 * size_, 64})); }

  std::vector<char> bytes_;
  std::size_t size_ = 0;
};

// This is data::read_varint, with the numbers of one and two bytes in line.
[[gnu::always_inline]] inline bool take_varint(std::string_view& bytes, std::uint64_t& number) {
  if (bytes.size() < 2 || (bytes[0] & bytes[1] & 0x80) != 0) [[unlikely]] {
    std::string_view rest = bytes;
    std::uint64_t found = 0;
    const bool is_whole = data::read_varint(rest, found);
    bytes = rest;
    number = found;
    return is_whole;
  }
  const bool has_two = (bytes[0] & 0x80) != 0;
  number = (bytes[0] & 0x7fU) | (has_two ? (bytes[1] & 0x7fU) << 7 : 0);
  bytes.remove_prefix(has_two ? 2 : 1);
  return true;
}

}  // namespace m31::dataflow
