// Thrift: reads the compact protocol, in which the footer and the headers of pages are written. The numbers of their
// fields are those of parquet.thrift in the format's specification.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "kernel/data/varint.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {

class Thrift {
 public:
  explicit Thrift(std::string_view bytes) : in_(bytes) {}
  std::size_t bytes_left() const { return in_.size(); }

  // Each of these reads the value at hand, which has to be of its type.
  std::int64_t integer() {
    require(type_ >= Type::byte && type_ <= Type::i64);
    return type_ == Type::byte ? std::int64_t{in_.fixed<std::int8_t>()} : data::unzigzag(in_.varint());
  }
  std::uint64_t natural(std::uint64_t most = INT64_MAX) {
    const auto number = static_cast<std::uint64_t>(integer());
    if (number > most) fail_damaged("a size or a count is out of range");
    return number;
  }
  bool boolean() const {
    require(type_ == Type::yes || type_ == Type::no);
    return type_ == Type::yes;
  }
  std::string_view binary() {
    require(type_ == Type::binary);
    return in_.take(in_.varint());
  }

  // Calls `read` with the number of each field of a structure. A field that it does not read is skipped.
  template <class Read>
  void fields(Read read) {
    require(type_ == Type::structure);
    descend();
    for (std::int64_t id = 0;;) {
      const auto head = in_.fixed<std::uint8_t>();
      if ((head & 15) == 0) break;
      id = head >> 4 != 0 ? id + (head >> 4) : static_cast<std::int16_t>(data::unzigzag(in_.varint()));
      type_ = static_cast<Type>(head & 15);
      const std::size_t before = in_.size();
      read(id);
      if (in_.size() == before && type_ > Type::no) skip();
    }
    --depth_;
  }

  // Calls `read` for each item of a list, which it has to read.
  template <class Read>
  void items(Read read) {
    require(type_ == Type::list || type_ == Type::set);
    descend();
    const auto head = in_.fixed<std::uint8_t>();
    for (std::uint64_t count = head >> 4 == 15 ? in_.varint() : head >> 4; count > 0; --count) {
      type_ = static_cast<Type>(head & 15);
      read();
    }
    --depth_;
  }

 private:
  enum class Type : std::uint8_t { yes = 1, no, byte, i16, i32, i64, real, binary, list, set, map, structure, uuid };

  static void require(bool is_well_formed) {
    if (!is_well_formed) fail_damaged("its footer or the header of a page is malformed");
  }
  void descend() {
    constexpr unsigned depth_max = 32;
    require(++depth_ <= depth_max);
  }

  // It always takes a byte, so no count can keep it busy for longer than the input lasts.
  void skip() {
    if (type_ >= Type::yes && type_ <= Type::byte)
      in_.take(1);
    else if (type_ == Type::real || type_ == Type::uuid)
      in_.take(type_ == Type::real ? 8 : 16);
    else if (type_ == Type::binary)
      binary();
    else if (type_ == Type::list || type_ == Type::set)
      items([this] { skip(); });
    else if (type_ == Type::structure)
      fields([](std::int64_t) {});
    else if (type_ == Type::map)
      skip_map();
    else
      integer();
  }
  void skip_map() {
    descend();
    const std::uint64_t count = in_.varint();
    const unsigned types = count > 0 ? in_.fixed<std::uint8_t>() : 0;
    for (std::uint64_t entry = 0; entry < count; ++entry)
      for (const unsigned type : {types >> 4, types & 15}) {
        type_ = static_cast<Type>(type);
        skip();
      }
    --depth_;
  }

  Cursor in_;
  Type type_ = Type::structure;
  unsigned depth_ = 0;
};

}  // namespace m31::parquet
