#include "kernel/formats/parquet/file/table_types.h"

#include <strings.h>

#include <algorithm>
#include <array>

#include "kernel/base/strings.h"
#include "kernel/data/moment.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {
namespace {

using Kind = Field::Kind;

class TypeParser {
 public:
  explicit TypeParser(std::string_view text) : rest_(text) {}

  Field take_column(std::string name, unsigned depth) {
    std::optional<std::int64_t> id;
    std::string stored_name = name;
    if (accept("as ")) {
      id = whole_number<std::int64_t>(take_word());
      stored_name = take_name();
    }
    Field field = take_type(depth);
    field.name = std::move(name);
    field.id = id;
    field.stored_name = std::move(stored_name);
    return field;
  }

 private:
  static void require(bool is_well_formed) {
    if (!is_well_formed) throw Unreadable{"the schema of its table is malformed, or nested too deeply"};
  }
  bool accept(std::string_view token) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
    const bool is_next = rest_.starts_with(token);
    rest_.remove_prefix(is_next ? token.size() : 0);
    return is_next;
  }
  std::string_view take_word() {
    accept("");
    const std::string_view word = rest_.substr(0, rest_.find_first_of(" ,()[\""));
    rest_.remove_prefix(word.size());
    return word;
  }
  // A quote inside of it is doubled.
  std::string take_name() {
    require(accept("\""));
    std::string name(take_part(rest_, '"'));
    while (rest_.starts_with('"')) {
      rest_.remove_prefix(1);
      (name += '"') += take_part(rest_, '"');
    }
    return name;
  }

  Field take_type(unsigned depth) {
    Field field = take_plain_type(depth);
    for (; accept("[]"); field = {.kind = Kind::list, .parts = {std::move(field)}}) require(++depth <= field_depth_max);
    return field;
  }

  Field take_plain_type(unsigned depth) {
    require(depth <= field_depth_max);
    const std::string_view word = take_word();
    if (!accept("(")) return primitive_named(word);
    Field field{.kind = word == "struct" ? Kind::record : word == "map" ? Kind::map : Kind::decimal};
    if (field.kind == Kind::decimal) {
      field.physical = Physical::bytes;
      field.precision = whole_number<std::uint32_t>(take_word()).value_or(0);
      field.scale = accept(",") ? whole_number<std::uint32_t>(take_word()).value_or(0) : 0;
      require(field.scale <= field.precision && field.precision <= 38);
    } else if (field.kind == Kind::map) {
      Field& entry = field.parts.emplace_back(Field{.kind = Kind::record});
      entry.parts.push_back(take_column("key", depth + 2));
      require(accept(","));
      entry.parts.push_back(take_column("value", depth + 2));
    } else if (!rest_.starts_with(')')) {
      do field.parts.push_back(take_column(take_name(), depth + 1));
      while (accept(","));
    }
    require(accept(")"));
    return field;
  }

  static Field primitive_named(std::string_view word) {
    if (word == "varchar" || word == "blob")
      return {.kind = word == "blob" ? Kind::bytes : Kind::text, .physical = Physical::bytes};
    if (word.starts_with("timestamp"))
      return {.kind = Kind::time, .units_per_second = 1'000'000, .has_zone = word == "timestamptz"};
    if (word == "float" || word == "double") return {.kind = Kind::real};
    if (word == "boolean" || word == "date") return {.kind = word == "date" ? Kind::date : Kind::boolean};
    require(word.contains("int"));
    return {.kind = Kind::integer};
  }

  std::string_view rest_;
};

// A field keeps the type that it has in the file. Only Spark's times do not say there that they are in UTC.
Field with_leaves_of(const Field& stored, Field wanted) {
  Field field = stored;
  field.name = std::move(wanted.name);
  field.has_zone |= wanted.has_zone;
  if (stored.is_primitive() || wanted.kind != stored.kind) return field;
  if (stored.kind == Kind::record) {
    field.parts.clear();
    for (Field& part : wanted.parts) field.parts.push_back(find_table_column(std::move(part), stored));
  } else if (stored.kind == Kind::list) {
    field.parts[0] = with_leaves_of(stored.parts[0], std::move(wanted.parts[0]));
  } else {
    Field& entry = field.parts[0];
    for (const std::size_t i : {0, 1})
      entry.parts[i] = with_leaves_of(entry.parts[i], std::move(wanted.parts[0].parts[i]));
    entry.leaf = entry.parts[0].leaf;
  }
  // If none of its parts is stored, some other leaf still has to show where it is null.
  const auto part = std::ranges::find_if(field.parts, [](const Field& each) { return each.leaf.has_value(); });
  if (part != field.parts.end()) field.leaf = part->leaf;
  return field;
}

std::optional<Constant> decimal_constant(const Field& column, std::string_view text) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative || text.starts_with('+') ? 1 : 0);
  const std::size_t exponent_at = std::min(text.find_first_of("eE"), text.size());
  std::string_view exponent = text.substr(std::min(exponent_at + 1, text.size())),
                   fraction = text.substr(0, exponent_at);
  exponent.remove_prefix(exponent.starts_with('+') ? 1 : 0);
  std::string digits(take_part(fraction, '.'));
  digits += fraction;
  std::int64_t zeros = whole_number<std::int16_t>(exponent).value_or(0) + (column.scale - std::ssize(fraction));
  for (; zeros < 0 && digits.ends_with('0'); ++zeros) digits.pop_back();
  if (zeros < 0 && !digits.empty()) return std::nullopt;
  digits.append(std::max<std::int64_t>(zeros, 0), '0').erase(0, digits.find_first_not_of('0'));
  if (digits.size() > column.precision || !std::ranges::all_of(digits, is_ascii_digit)) return std::nullopt;
  __int128 number = 0;
  for (const char digit : digits) number = number * 10 + (is_negative ? '0' - digit : digit - '0');
  const auto bytes = std::bit_cast<std::array<char, sizeof number>>(number);
  return Constant{static_cast<std::int64_t>(number), {bytes.rbegin(), bytes.rend()}};
}

// The time is read on a day that time.Time can hold.
std::optional<std::int64_t> moment_constant(const Field& column, std::string_view text) {
  constexpr std::size_t day_bytes = 10;
  const std::optional<data::CivilDay> day = data::read_iso_day(text.substr(0, day_bytes));
  if (!day || column.kind == Kind::date) return day.transform(&data::CivilDay::number);
  const std::string clock(text.size() > day_bytes ? text.substr(day_bytes + 1) : "00:00:00");
  for (const char* const zone : {"", "Z"})
    if (const std::optional<data::Datum> time = data::read_iso_time("1970-01-01T" + clock + zone))
      return day->number() * data::seconds_per_day * column.units_per_second +
             time->items[0].integer / (ns_per_second / column.units_per_second);
  return std::nullopt;
}

std::optional<Constant> read_constant(const Field& column, std::string_view text) {
  const auto of_number = [](std::int64_t number) { return Constant{number}; };
  switch (column.kind) {
    case Kind::text:
      return Constant{.bytes = std::string(text)};
    case Kind::boolean:
      return text == "true" || text == "false" ? std::optional(of_number(text == "true" ? 1 : 0)) : std::nullopt;
    case Kind::integer:
      return whole_number<std::int64_t>(text).transform(of_number);
    case Kind::real:
      return whole_number<double>(text).transform(
          [](double real) { return Constant{std::bit_cast<std::int64_t>(real)}; });
    case Kind::decimal:
      return decimal_constant(column, text);
    case Kind::date:
    case Kind::time:
      return moment_constant(column, text).transform(of_number);
    default:
      return std::nullopt;
  }
}

}  // namespace

Field parse_table_column(std::string name, std::string_view type) {
  return TypeParser(type).take_column(std::move(name), 0);
}

Field find_table_column(Field column, const Field& record) {
  const auto stored = std::ranges::find_if(record.parts, [&](const Field& part) {
    return column.id && part.id ? column.id == part.id
                                : ::strcasecmp(part.name.c_str(), column.stored_name.c_str()) == 0;
  });
  return stored == record.parts.end() ? column : with_leaves_of(*stored, std::move(column));
}

Constant constant_of(const Field& column, std::string_view text) {
  std::optional<Constant> constant = read_constant(column, text);
  if (!constant)
    throw Unreadable{"the log of its table has `" + std::string(text.substr(0, 100)) + "` for the column `" +
                     column.name + "`, which is not of that column's type"};
  return std::move(*constant);
}

}  // namespace m31::parquet
