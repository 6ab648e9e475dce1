// Cursor: the only way in which the reader takes bytes from a Parquet file. It checks each size against what is left.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace m31::parquet {

static_assert(std::endian::native == std::endian::little);

// Everything in this folder throws this. The cause continues "cannot read FILE: ".
struct Unreadable {
  enum class Reason : std::uint8_t { bad_data, cut_short, over_limit };
  std::string cause;
  Reason reason = Reason::bad_data;
};

[[noreturn, gnu::cold]] inline void fail_damaged(std::string_view what,
                                                 Unreadable::Reason reason = Unreadable::Reason::bad_data) {
  throw Unreadable{"it is damaged: " + std::string(what), reason};
}

template <class Number>
Number load(const char* from) {
  Number number{};
  std::memcpy(&number, from, sizeof number);
  return number;
}

class Cursor {
 public:
  Cursor() = default;
  explicit Cursor(std::string_view bytes) : rest_(bytes) {}

  std::string_view rest() const { return rest_; }
  std::size_t size() const { return rest_.size(); }

  std::string_view take(std::uint64_t size) {
    if (size > rest_.size()) [[unlikely]]
      fail_damaged("some of its data ends too early", Unreadable::Reason::cut_short);
    const std::string_view taken(rest_.begin(), rest_.begin() + size);
    rest_.remove_prefix(size);
    return taken;
  }
  template <class Number>
  Number fixed() {
    Number number{};
    std::memcpy(static_cast<void*>(&number), take(sizeof number).data(), sizeof number);
    return number;
  }
  std::string_view sized() { return take(fixed<std::uint32_t>()); }  // The size comes first, in four bytes.

  // Unlike data::read_varint, it accepts the redundant bytes with which some writers pad a number.
  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const auto byte = fixed<std::uint8_t>();
      value |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return value;
    }
    fail_damaged("a number is too long");
  }

  // Returns a cursor for the bytes from this offset on.
  Cursor at(std::uint64_t offset) const {
    Cursor later = *this;
    later.take(offset);
    return later;
  }

 private:
  std::string_view rest_;
};

}  // namespace m31::parquet
