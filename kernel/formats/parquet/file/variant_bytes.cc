#include "kernel/formats/parquet/file/variant_bytes.h"

#include <fmt/format.h>

#include <array>
#include <cmath>

#include "kernel/base/strings.h"
#include "kernel/data/batch_values.h"
#include "kernel/data/column_batch.h"
#include "kernel/data/json_schema.h"
#include "kernel/data/moment_text.h"
#include "kernel/formats/parquet/file/cursor.h"
#include "kernel/formats/parquet/file/leaf_cells.h"
#include "kernel/formats/parquet/file/stored_values.h"

namespace m31::parquet {
namespace {

using Kind = Field::Kind;

std::uint64_t take_unsigned(Cursor& in, std::size_t size) {
  std::uint64_t number = 0;
  std::memcpy(&number, in.take(size).data(), size);
  return number;
}

std::int64_t take_signed(Cursor& in, std::size_t size) {
  const std::size_t unused_bits = 64 - 8 * size;
  return static_cast<std::int64_t>(take_unsigned(in, size) << unused_bits) >> unused_bits;
}

std::string_view name_in(std::string_view metadata, std::uint64_t number) {
  Cursor in(metadata);
  const auto header = in.fixed<std::uint8_t>();
  const std::size_t width = (header >> 6) + 1, count = take_unsigned(in, width);
  if ((header & 15) != 1 || number >= count) fail_damaged("a VARIANT has an unknown version or field");
  Cursor offsets = Cursor(in.take((count + 1) * width)).at(number * width);
  const std::uint64_t begin = take_unsigned(offsets, width);
  return in.at(begin).take(take_unsigned(offsets, width) - begin);
}

void append_variant_primitive(unsigned type, Cursor in, std::string& json) {
  struct Layout {
    Kind kind;
    std::uint8_t size = 0;  // A string has its own.
    bool has_zone = false;
    std::int64_t units_per_second = 1'000'000;
  };
  constexpr std::array constants{"null", "true", "false"};
  constexpr std::array<Layout, 18> layouts{{{Kind::integer, 1},
                                            {Kind::integer, 2},
                                            {Kind::integer, 4},
                                            {Kind::integer, 8},
                                            {Kind::real, 8},
                                            {Kind::decimal, 4},
                                            {Kind::decimal, 8},
                                            {Kind::decimal, 16},
                                            {Kind::date, 4},
                                            {Kind::time, 8, true},
                                            {Kind::time, 8},
                                            {Kind::real, 4},
                                            {Kind::bytes},
                                            {Kind::text},
                                            {Kind::time_of_day, 8},
                                            {Kind::time, 8, true, ns_per_second},
                                            {Kind::time, 8, false, ns_per_second},
                                            {Kind::uuid, 16}}};
  if (type < constants.size()) return void(json += constants[type]);
  if (type - constants.size() >= layouts.size()) fail_damaged("a VARIANT has a value of an unknown type");
  const Layout& layout = layouts[type - constants.size()];
  Field leaf{.kind = layout.kind, .width = layout.size, .units_per_second = layout.units_per_second};
  leaf.has_zone = layout.has_zone;
  if (leaf.kind == Kind::decimal) {
    leaf.scale = in.fixed<std::uint8_t>();
    const std::string_view digits = in.take(layout.size);
    json += spelt_decimal(std::string(digits.rbegin(), digits.rend()), leaf.scale);
  } else if (layout.size == 0 || leaf.kind == Kind::uuid) {
    append_primitive(leaf, 0, layout.size == 0 ? in.sized() : in.take(layout.size), json);
  } else {
    append_primitive(leaf, leaf.kind == Kind::real ? number_of_plain(leaf, in.rest()) : take_signed(in, layout.size),
                     {}, json);
  }
}

enum BasicType : std::uint8_t { primitive, short_string, object, array };

// Calls `visit` with the name and the value of each item of an object or an array. Those of an array have no names.
template <class Visit>
void for_each_variant_item(std::string_view metadata, Cursor in, Visit visit) {
  const auto first = in.fixed<std::uint8_t>();
  const bool is_object = (first & 3) == object, is_large = (first >> (is_object ? 6 : 4) & 1) != 0;
  const std::size_t offset_width = (first >> 2 & 3) + 1, name_width = is_object ? (first >> 4 & 3) + 1 : 0;
  const std::uint64_t count = take_unsigned(in, is_large ? 4 : 1);
  Cursor names(in.take(count * name_width)), offsets(in.take((count + 1) * offset_width));
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string_view name = is_object ? name_in(metadata, take_unsigned(names, name_width)) : "";
    visit(name, in.at(take_unsigned(offsets, offset_width)));
  }
}

// Offsets may point at the same value many times, so the size of the result is limited.
void append_value(std::string_view metadata, Cursor value, unsigned depth, std::string& json) {
  if (depth > field_depth_max) throw Unreadable{"a VARIANT is nested too deeply", Unreadable::Reason::over_limit};
  if (json.size() > data::batch_bytes_max) refuse_large_row();
  Cursor in = value;
  const auto first = in.fixed<std::uint8_t>();
  const unsigned type = first & 3, header = first >> 2;
  if (type == primitive) return append_variant_primitive(header, in, json);
  if (type == short_string) return void(json += data::json_string(in.take(header)));
  json += type == object ? '{' : '[';
  for_each_variant_item(metadata, value, [&](std::string_view name, Cursor item) {
    if (type == object) (json += data::json_string(name)) += ':';
    append_value(metadata, item, depth + 1, json);
    json += ',';
  });
  close_json(type == object ? '}' : ']', json);
}

std::string string_of_primitive(const Field& leaf, std::int64_t number, std::string_view bytes) {
  const std::int64_t unit_ns = ns_per_second / leaf.units_per_second;
  switch (leaf.kind) {
    case Kind::date:
      return data::day_text(number);
    case Kind::time:
      return data::moment_text((bytes.empty() ? number : wide_time(leaf, bytes)) * unit_ns) +
             (leaf.has_zone ? "Z" : "");
    case Kind::time_of_day:
      return data::clock_text(static_cast<std::uint64_t>(number) * unit_ns);
    case Kind::uuid:
      return data::uuid_text(bytes);
    case Kind::text:
    case Kind::json:
      return std::string(bytes);
    default:
      return hexadecimal({reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()});
  }
}

}  // namespace

void close_json(char bracket, std::string& json) {
  if (json.ends_with(',')) json.pop_back();
  json += bracket;
}

void append_variant(std::string_view metadata, std::string_view value, std::string& json) {
  append_value(metadata, Cursor(value), 0, json);
}

void add_variant_members(std::string_view metadata, std::string_view value,
                         std::map<std::string, std::string>& members) {
  if ((Cursor(value).fixed<std::uint8_t>() & 3) != object) fail_damaged("a VARIANT has two values");
  std::size_t all_bytes = 0;
  for_each_variant_item(metadata, Cursor(value), [&](std::string_view name, Cursor item) {
    std::string json;
    append_value(metadata, item, 1, json);
    all_bytes += name.size() + json.size();
    if (all_bytes > data::batch_bytes_max) refuse_large_row();
    members[std::string(name)] = std::move(json);
  });
}

void append_primitive(const Field& leaf, std::int64_t number, std::string_view bytes, std::string& json) {
  const auto real = std::bit_cast<double>(number);
  const auto digits = std::bit_cast<std::array<char, 8>>(std::byteswap(number));
  if (leaf.kind == Kind::null)
    json += "null";
  else if (leaf.kind == Kind::boolean)
    json += number != 0 ? "true" : "false";
  else if (leaf.kind == Kind::integer || leaf.kind == Kind::duration)
    json += leaf.is_unsigned ? fmt::to_string(static_cast<std::uint64_t>(number)) : fmt::to_string(number);
  else if (leaf.kind == Kind::decimal)
    json += spelt_decimal(leaf.has_numbers() ? std::string_view(digits) : bytes, leaf.scale);
  else if (leaf.kind != Kind::real)
    json += data::json_string(string_of_primitive(leaf, number, bytes));
  else if (std::isfinite(real))
    json += std::trunc(real) == real ? fmt::format("{:.1f}", real) : fmt::to_string(real);
  else
    json += std::isnan(real) ? "NaN" : real < 0 ? "-Infinity" : "Infinity";
}

}  // namespace m31::parquet
