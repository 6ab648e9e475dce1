#include "kernel/formats/saving/parquet_type.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/column_names.h"
#include "kernel/data/rounded_numbers.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/outlier.h"

namespace m31::formats {
namespace {

constexpr unsigned parquet_levels_max = 32, decimal_digits_max = 38, short_decimal_digits_max = 18;
constexpr std::size_t struct_fields_max = 200;

void close_with(char bracket, std::string& json) {
  if (json.ends_with(',')) json.pop_back();
  json += bracket;
}

}  // namespace

void ParquetType::widen_unlike(Kind other) {
  const auto [low, high] = std::minmax({kind_, other});
  const bool are_alike = low == Kind::none || low == high || (low >= Kind::integer && high <= Kind::real) ||
                         (low >= Kind::date && high <= Kind::time_ns);
  kind_ = are_alike ? high : high <= Kind::text ? Kind::text : Kind::json;
  needs_json_ |= !are_alike;
  if (kind_ != Kind::json) return;
  names_.clear();
  parts_.clear();
}

// If a STRUCT cannot have such a field, the type becomes JSON, which has no parts.
ParquetType& ParquetType::part_named(std::string_view name, ParquetType& unused) {
  if (const auto known = std::ranges::find(names_, name); known != names_.end()) return parts_[known - names_.begin()];
  const auto differs_in_case = [&](const std::string& each) { return words::lower(each) == words::lower(name); };
  if (names_.size() == struct_fields_max || name.empty() || name.contains('\0') || !words::is_valid(name) ||
      std::ranges::any_of(names_, differs_in_case))
    widen(Kind::json);
  if (kind_ == Kind::json) return unused;
  names_.emplace_back(name);
  return parts_.emplace_back();
}

void ParquetType::merge(const ParquetType& other) {
  widen(other.kind_);
  needs_json_ |= other.needs_json_;
  is_distant_ |= other.is_distant_;
  has_binary_ |= other.has_binary_;
  has_clocks_ |= other.has_clocks_;
  has_others_ |= other.has_others_;
  long_digits_ = std::max(long_digits_, other.long_digits_);
  whole_digits_ = std::max(whole_digits_, other.whole_digits_);
  scale_ = std::max(scale_, other.scale_);
  ParquetType unused;
  for (std::size_t i = 0; i < std::min(other.names_.size(), other.parts_.size()); ++i)
    part_named(other.names_[i], unused).merge(other.parts_[i]);
}

// `outer` has the types around this one, because a type may contain itself.
void ParquetType::declare(const types::Type* type, std::vector<const types::Type*> outer) {
  using types::TypeKind;
  type = types::without_none(type);
  if (outer.size() > parquet_levels_max || std::ranges::count(outer, type) > 0) return;
  outer.push_back(type);
  const auto is_now = [&](Kind kind) { return (kind_ = kind_ == Kind::none ? kind : kind_) == kind; };
  constexpr std::pair<TypeKind, Kind> scalars[] = {{TypeKind::boolean, Kind::boolean}, {TypeKind::int_, Kind::integer},
                                                   {TypeKind::float_, Kind::real},     {TypeKind::duration, Kind::real},
                                                   {TypeKind::string, Kind::text},     {TypeKind::bytes, Kind::bytes}};
  for (const auto& [declared, kind] : scalars)
    if (type->kind == declared) is_now(kind);
  if (data::is_moment(type)) is_now(data::is_time(type) ? Kind::time : Kind::date);
  if (type->kind == TypeKind::map && kind_ == Kind::record && parts_.empty()) kind_ = Kind::none;  // All were empty.
  ParquetType unused;
  if ((type->kind == TypeKind::list || type->kind == TypeKind::tuple) && is_now(Kind::list)) {
    ParquetType items;
    for (const types::Type* const item : type->args) {
      ParquetType each = part_named("item", unused);
      each.declare(item, outer);
      items.merge(each);
    }
    part_named("item", unused) = std::move(items);
  } else if (is_record_row(type) && is_now(Kind::record)) {
    const auto names = types::field_names(type);
    for (std::size_t i = 0; i < names.size(); ++i)
      part_named(names[i], unused).declare(vm::field_types(type, 0)[i], outer);
  } else if (type->kind == TypeKind::map && kind_ == Kind::record) {
    for (ParquetType& field : parts_) field.declare(type->args[1], outer);
  } else if (type->kind == TypeKind::map && is_now(Kind::map)) {
    part_named("key", unused).declare(type->args[0], outer);
    part_named("value", unused).declare(type->args[1], outer);
  }
}

void ParquetType::add_json(vm::Held declared, std::string& json, unsigned level) {
  using types::TypeKind;
  const vm::Unboxed x = vm::unboxed(declared.type, declared.value);
  if (level > parquet_levels_max) throw UnsavableRow{"a value is nested too deeply for Parquet"};
  cancellable_work(sizeof(vm::Box), json.size());
  switch (x.type->kind) {
    case TypeKind::none:
      json += "null";
      return;
    case TypeKind::boolean:
      json += x.value ? "true" : "false";
      return widen(Kind::boolean);
    case TypeKind::int_:
    case TypeKind::float_:
      return add_number(x, x.box, json);
    case TypeKind::duration:  // Parquet's INTERVAL has no sign and no part of a millisecond, and few programs read it.
      throw UnsavableRow{
          "Parquet has no type for a Duration; save a number of seconds, as in `map(r => {...r, wait: r.wait / 1s})`"};
    case TypeKind::string:
      return add_string(x, x.box, json);
    case TypeKind::bytes:
      json += '"';
      for (const unsigned char byte : vm::text_of(x.value))
        fmt::format_to(std::back_inserter(json), "\\\\x{:02X}", byte);
      json += '"';
      return widen(Kind::bytes);
    case TypeKind::list:
    case TypeKind::tuple:
      return add_list(x, json, level + 1);
    default:
      break;
  }
  if (data::is_moment(x.type)) return add_moment(x, x.box, json);
  const bool is_map = x.type->kind == TypeKind::map && x.type->args[0]->kind != TypeKind::string;
  if (has_named_fields(x)) return is_map ? add_map(x, json, level + 1) : add_record(x, json, level + 1);
  append_json(x, json);
  widen(Kind::json);
}

void ParquetType::add_string(vm::Held x, vm::Slot box, std::string& json) {
  if (vm::cell_format(box) == data::missing_value_cell) {
    json += "null";
    return;
  }
  append_json_string(vm::text_of(x.value), json);
  if (const auto outlier = vm::Outlier::in(box))
    add_outlier(outlier->is_moment, vm::text_of(x.value));
  else
    widen(Kind::text);
}

void ParquetType::add_outlier(bool is_moment, std::string_view text) {
  const std::size_t digits = text.size() - (text.starts_with('-') ? 1 : 0);
  if (is_moment) {
    is_distant_ |= !text.ends_with("infinity");
    if (text.contains(':')) note_clock(!vm::Outlier::has_zone(text));
    return widen(text.contains(':') ? Kind::time : Kind::date);
  }
  note_digits(text);
  widen(digits > decimal_digits_max ? Kind::text : Kind::decimal);
}

void ParquetType::note_digits(std::string_view number) {
  const bool is_long = data::is_rounded_as_float(number);
  number.remove_prefix(std::min(number.find_first_not_of("-0"), number.size()));
  const std::size_t point = std::min(number.find('.'), number.size());
  const auto most = [](std::uint8_t known, std::size_t count) {
    return std::clamp<std::size_t>(count, known, UINT8_MAX);
  };
  has_others_ = true;
  has_binary_ |= number.find_first_of("eE") != std::string_view::npos;
  whole_digits_ = most(whole_digits_, point);
  if (is_long) long_digits_ = most(long_digits_, point + 1);
  scale_ = most(scale_, number.size() - std::min(number.size(), point + 1));
}

// A DOUBLE would round the long numbers, so their column becomes a DECIMAL, or strings if that cannot hold it.
void ParquetType::keep_all_digits() {
  for (ParquetType& part : parts_) {
    part.keep_all_digits();
    needs_json_ |= part.needs_json_;
  }
  if (long_digits_ == 0 || (kind_ != Kind::real && (kind_ != Kind::decimal || decimal_digits() > 0))) return;
  constexpr std::uint8_t short_digits_max = 16;
  whole_digits_ = std::max(long_digits_, short_digits_max);
  kind_ = has_binary_ || whole_digits_ + scale_ > decimal_digits_max ? Kind::text : Kind::decimal;
  whole_digits_ = decimal_digits_max - std::min<unsigned>(scale_, decimal_digits_max);
  needs_json_ = true;
}

// A number is written as a string where its spelling may matter, which DuckDB can still read as a number.
void ParquetType::add_number(vm::Held x, vm::Slot box, std::string& json) {
  const data::CellFormat format = vm::cell_format(box);
  const bool is_float = x.type->kind == types::TypeKind::float_, is_label = format == data::label_cell;
  const bool is_decimal = (format & data::decimal_mark) != 0;
  vm::CellText room;
  const std::string_view text = format != 0 ? vm::text_of_cell(box, room) : "";
  if (is_label) {
    widen(Kind::text);
    append_json_string(text, json);
  } else if (const std::string_view number = data::portable_number(text);
             is_decimal || (is_float && data::keeps_text(format) && data::is_rounded_as_float(number))) {
    widen(is_decimal ? Kind::decimal : Kind::real);
    note_digits(number);
    append_json_string(number, json);
  } else if (!is_float) {
    widen_for_integer(static_cast<std::int64_t>(x.value));
    json += fmt::format_int(static_cast<std::int64_t>(x.value)).c_str();
  } else {
    widen_for_real(format);
    const double value = vm::float_of(x.value);
    // With a point or an exponent, -0.0 keeps its sign.
    const std::string digits = fmt::format("{}", value);
    json += !std::isfinite(value)                             ? '"' + digits + '"'
            : digits.find_first_of(".e") == std::string::npos ? digits + ".0"
                                                              : digits;
  }
}

void ParquetType::add_moment(vm::Held x, vm::Slot box, std::string& json) {
  data::Datum value = vm::read(x.type, x.value);
  const bool is_time = data::is_time(x.type);
  is_distant_ |= !is_time && (value.items[0].integer <= 1677 || value.items[0].integer >= 2262);
  if (is_time) note_clock(box && vm::format_of_moment(box) == data::clock_cell);
  if (is_time) value.items[1] = data::Datum::of_text("UTC");
  append_json_string(data::iso_of(x.type, value), json);
  widen(!is_time ? Kind::date : value.items[0].integer % 1000 == 0 ? Kind::time : Kind::time_ns);
}

void ParquetType::add_list(vm::Held x, std::string& json, unsigned level) {
  widen(Kind::list);
  ParquetType unused;
  ParquetType& item = part_named("item", unused);
  json += '[';
  each_item(x, [&](vm::Held each) {
    item.add_json(each, json, level);
    json += ',';
  });
  close_with(']', json);
}

void ParquetType::add_record(vm::Held x, std::string& json, unsigned level) {
  widen(Kind::record);
  ParquetType unused;
  json += '{';
  each_field(x, [&](std::string_view name, vm::Held field) {
    append_json_string(name, json);
    json += ':';
    part_named(name, unused).add_json(field, json, level);
    json += ',';
  });
  close_with('}', json);
}

void ParquetType::add_map(vm::Held x, std::string& json, unsigned level) {
  widen(Kind::map);
  ParquetType unused;
  part_named("key", unused);
  ParquetType &value = part_named("value", unused), &key = part_named("key", unused);
  json += '{';
  for (const vm::MapEntry& entry : vm::entries_of(x.value)) {
    if (entry.hash == 0) continue;
    std::string name;
    key.add_json({x.type->args[0], entry.key}, name, level);
    if (name == "null") throw UnsavableRow{"a key of a Map cannot be None in Parquet"};
    json += name.starts_with('"') ? name + ':' : '"' + name + "\":";
    value.add_json({x.type->args[1], entry.value}, json, level);
    json += ',';
  }
  close_with('}', json);
}

std::uint8_t ParquetType::decimal_digits() const {
  const unsigned digits = whole_digits_ + scale_;
  if (kind_ != Kind::decimal || digits > decimal_digits_max) return 0;
  return digits > short_decimal_digits_max ? decimal_digits_max : short_decimal_digits_max;
}

// The JSON reader would take the escapes of a BLOB literally, and would make null of a date or a decimal that it cannot
// convert. So those are read as strings, and then cast.
std::string ParquetType::sql(bool is_for_json) const {
  constexpr std::string_view names[] = {"\"NULL\"", "BOOLEAN",     "BIGINT",         "DOUBLE", "DOUBLE",
                                        "DATE",     "TIMESTAMPTZ", "TIMESTAMPTZ_NS", "BLOB",   "VARCHAR"};
  const bool is_cast = decimal_digits() > 0 || (kind_ >= Kind::date && kind_ <= Kind::bytes);
  if ((is_cast && is_for_json) || (kind_ == Kind::time_ns && is_distant_)) return "VARCHAR";
  if (decimal_digits() > 0) return fmt::format("DECIMAL({}, {})", decimal_digits(), scale_);
  if (is_of_clocks() && (kind_ == Kind::time || kind_ == Kind::time_ns))
    return kind_ == Kind::time ? "TIMESTAMP" : "TIMESTAMP_NS";
  if (kind_ <= Kind::text) return std::string(names[static_cast<std::size_t>(kind_)]);
  if (parts_.empty()) return "JSON";
  if (kind_ == Kind::list) return parts_[0].sql(is_for_json) + "[]";
  if (kind_ == Kind::map) return fmt::format("MAP({}, {})", parts_[0].sql(is_for_json), parts_.back().sql(is_for_json));
  std::string fields;
  for (std::size_t i = 0; i < parts_.size(); ++i)
    fields += fmt::format("{}{} {}", i > 0 ? ", " : "", data::sql_quoted(names_[i], '"'), parts_[i].sql(is_for_json));
  return "STRUCT(" + fields + ")";
}

std::string ParquetType::add_column_to(data::BatchTable& table, std::string name) const {
  using enum data::BatchTable::Form;
  constexpr data::BatchTable::Form forms[] = {text, boolean, integer, real, real, date, utc_time, time_ns, bytes, text};
  const bool is_json = needs_json_ || kind_ > Kind::text || (kind_ == Kind::time_ns && is_distant_);
  auto form = is_json ? json : decimal_digits() > 0 ? decimal : forms[std::to_underlying(kind_)];
  if (is_of_clocks() && (form == utc_time || is_time_of_day())) form = form == utc_time ? time : duration;
  const std::string column = fmt::format("c{}", table.columns.size());
  table.columns.push_back({std::move(name), form, decimal_digits(), scale_, kind_ >= Kind::text});
  if (kind_ == Kind::none) return "null";
  if (form == duration) return "time '00:00:00' + " + column;
  return fmt::format("{}::{}", is_json ? sql_from_json(column, sql(true)) : column, sql(false));
}

data::BatchTable parquet_table(const std::vector<std::string>& columns, const std::vector<ParquetType>& types) {
  // A Parquet file needs a column, even if its rows have none.
  const std::vector<std::string> own = columns.empty() ? std::vector<std::string>{"empty"} : columns;
  std::vector<std::string> names = own;
  data::make_names_distinct(names, true);
  data::BatchTable table;
  for (std::size_t i = 0; i < names.size(); ++i) {
    ParquetType type = i < types.size() ? types[i] : ParquetType();
    type.keep_all_digits();
    const std::string cells = type.add_column_to(table, own[i]);
    table.selected += fmt::format("{}{} as {}", i > 0 ? ", " : "", cells, data::sql_quoted(names[i], '"'));
  }
  return table;
}

}  // namespace m31::formats
