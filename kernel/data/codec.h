// The bytes of frames and messages. A structure lists its members once, in `fields()`, and is written and read by that.
//
// Numbers, flags and enumerations are varints; a text is its size and its bytes; a vector is its count and its items; a
// variant is the index of its alternative and that; an optional is a flag and its value. An enumeration names its
// greatest value `last`. A class that needs more than `fields()` has `write_to` and `read_from`. A
// type that cannot list its own members has a specialisation of Format.
// What is read may be hostile: no size is believed beyond the bytes that are there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "kernel/data/varint.h"
#include "kernel/types/type.h"

namespace m31::codec {

inline constexpr std::uint64_t items_max = 1 << 20;  // of a vector

template <class T>
struct Format;  // It has the static functions `write` and `read`, with the parameters of those below.

template <class T>
void write(const T& value, std::string& to) {
  if constexpr (requires { Format<T>::write(value, to); }) {
    Format<T>::write(value, to);
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    data::write_varint(static_cast<std::uint64_t>(value), to);
  } else if constexpr (std::is_convertible_v<T, std::string_view>) {
    data::write_sized(value, to);
  } else if constexpr (std::is_same_v<T, const types::Type*>) {
    data::write_sized(value ? types::encode_type(value) : std::string(), to);
  } else if constexpr (requires { value.write_to(to); }) {
    value.write_to(to);
  } else if constexpr (requires { value.has_value(); }) {
    write(value.has_value(), to);
    if (value) write(*value, to);
  } else if constexpr (requires { value.index(); }) {
    data::write_varint(value.index(), to);
    std::visit([&](const auto& held) { write(held, to); }, value);
  } else if constexpr (requires { value.begin(); }) {
    data::write_varint(value.size(), to);
    for (const auto& item : value) write(item, to);
  } else {
    std::apply([&](const auto&... field) { (write(field, to), ...); }, const_cast<T&>(value).fields());
  }
}

template <class T>
bool read(std::string_view& bytes, T& value) {
  [[maybe_unused]] std::uint64_t number = 0;
  if constexpr (requires { Format<T>::read(bytes, value); }) {
    return Format<T>::read(bytes, value);
  } else if constexpr (std::is_enum_v<T>) {
    if (!data::read_varint(bytes, number) || number > static_cast<std::uint64_t>(T::last)) return false;
    value = static_cast<T>(number);
  } else if constexpr (std::is_integral_v<T>) {
    if (!data::read_varint(bytes, number)) return false;
    value = static_cast<T>(number);
    if (static_cast<std::uint64_t>(value) != number) return false;  // It is out of the range of T.
  } else if constexpr (std::is_convertible_v<T, std::string_view>) {
    std::string_view text;
    if (!data::read_sized(bytes, text)) return false;
    value = text;
  } else if constexpr (std::is_same_v<T, const types::Type*>) {
    std::string_view text;
    if (!data::read_sized(bytes, text)) return false;
    value = nullptr;
    return text.empty() || (value = types::decode_type(text).value_or(nullptr)) != nullptr;
  } else if constexpr (requires { value.read_from(bytes); }) {
    return value.read_from(bytes);
  } else if constexpr (requires { value.has_value(); }) {
    return data::read_varint(bytes, number) && (number == 0 || (number == 1 && read(bytes, value.emplace())));
  } else if constexpr (requires { value.index(); }) {
    const auto read_alternative = [&]<std::size_t... index>(std::index_sequence<index...>) {
      return ((number == index && read(bytes, value.template emplace<index>())) || ...);
    };
    return data::read_varint(bytes, number) && read_alternative(std::make_index_sequence<std::variant_size_v<T>>());
  } else if constexpr (requires { value.begin(); }) {
    if (!data::read_varint(bytes, number) || number > items_max) return false;
    for (; number > 0; --number)
      if (!read(bytes, value.emplace_back())) return false;
  } else {
    return std::apply([&](auto&... field) { return (read(bytes, field) && ...); }, value.fields());
  }
  return true;
}

template <class T>
std::string encode(const T& value) {
  std::string bytes;
  write(value, bytes);
  return bytes;
}

// Nothing unless all of `bytes` is one T.
template <class T>
std::optional<T> decode(std::string_view bytes) {
  T value;
  if (!read(bytes, value) || !bytes.empty()) return std::nullopt;
  return value;
}

}  // namespace m31::codec
