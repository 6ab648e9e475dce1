#include "kernel/formats/saving/database_cells.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <vector>

#include "kernel/base/cancel.h"
#include "kernel/base/strings.h"
#include "kernel/data/moment_text.h"
#include "kernel/data/rounded_numbers.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/outlier.h"

namespace m31::formats {
namespace {

constexpr unsigned database_levels_max = 32;

void append_cell(DatabaseKind kind, std::string_view text, std::string& to) { DatabaseCell{kind, text}.append_to(to); }

// The spelling is kept where it means the same to a database, which "1.200" for 1200 does not.
void append_real_cell(vm::Unboxed x, std::string& to) {
  const double value = vm::float_of(x.value);
  const data::CellFormat format = vm::cell_format(x.box);
  if (!std::isfinite(value))
    return append_cell(DatabaseKind::real, std::isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity", to);
  vm::CellText room;
  const std::string_view spelt = format != 0 ? data::portable_number(vm::text_of_cell(x.box, room)) : "";
  if (!spelt.empty() && (!data::keeps_text(format) || whole_number<double>(spelt) == value)) {
    const bool is_exact =
        (format & data::decimal_mark) != 0 || (data::keeps_text(format) && data::is_rounded_as_float(spelt));
    return append_cell(is_exact ? DatabaseKind::decimal : DatabaseKind::real, spelt, to);
  }
  const std::string digits = fmt::format("{}", value);
  append_cell(DatabaseKind::real, digits.find_first_of(".e") == std::string::npos ? digits + ".0" : digits, to);
}

void append_string_cell(vm::Unboxed x, std::string& to) {
  using enum DatabaseKind;
  const std::string_view string = vm::text_of(x.value);
  const data::CellFormat format = vm::cell_format(x.box);
  const auto outlier = vm::Outlier::in(x.box);
  if (!outlier)
    return append_cell(format == data::missing_value_cell ? null
                       : format == data::missing_cell     ? missing
                                                          : text,
                       string, to);
  if (!string.contains(':')) return append_cell(outlier->is_moment ? date : decimal, string, to);
  append_cell(vm::Outlier::has_zone(string) ? time : clock, data::moment_text(outlier->value, ' '), to);
}

void append_moment_cell(vm::Unboxed x, std::string& to) {
  const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  if (!data::is_time(x.type))
    return append_cell(DatabaseKind::date, fmt::format("{:04}-{:02}-{:02}", part(0), part(1), part(2)), to);
  const bool lacks_zone = x.box && vm::format_of_moment(x.box) == data::clock_cell;
  append_cell(lacks_zone ? DatabaseKind::clock : DatabaseKind::time, data::moment_text(part(0), ' '), to);
}

void append_value_cell(vm::Held declared, unsigned level, std::string& to) {
  using enum DatabaseKind;
  if (!declared.type) return append_cell(null, "", to);
  if (level > database_levels_max) throw UnsavableRow{"a value is nested too deeply for a database"};
  const vm::Unboxed x = vm::unboxed(declared.type, declared.value);
  const auto whole = static_cast<std::int64_t>(x.value);
  const data::CellFormat format = vm::cell_format(x.box);
  const DatabaseKind kind = database_kind_of(x.type);
  if (vm::CellText room; format == data::label_cell && (kind == integer || kind == real))
    return append_cell(text, vm::text_of_cell(x.box, room), to);
  std::string nested;
  switch (kind) {
    case null:
      return append_cell(null, "", to);
    case boolean:
      return append_cell(boolean, x.value ? "true" : "false", to);
    case integer:
      return append_cell((format & data::decimal_mark) != 0 ? decimal : integer, fmt::format_int(whole).c_str(), to);
    case real:
      return append_real_cell(x, to);
    case duration:
      return append_cell(format == data::clock_cell ? time_of_day : duration,
                         whole < 0 ? "-" + data::clock_text(-x.value) : data::clock_text(x.value), to);
    case text:
      return append_string_cell(x, to);
    case bytes:
      return append_cell(bytes, vm::text_of(x.value), to);
    case date:
    case time:
      return append_moment_cell(x, to);
    case list:
      each_item(x, [&](vm::Held item) {
        cancellable_work(sizeof(vm::Box), nested.size());
        append_value_cell(item, level + 1, nested);
      });
      return append_cell(list, nested, to);
    default:
      append_json(x, nested);
      return append_cell(json, nested, to);
  }
}

}  // namespace

DatabaseKind database_kind_of(const types::Type* declared) {
  using types::TypeKind;
  const types::Type* const type = types::without_none(declared);
  switch (type->kind) {
    case TypeKind::none:
    case TypeKind::any:
    case TypeKind::union_:
      return DatabaseKind::null;
    case TypeKind::boolean:
      return DatabaseKind::boolean;
    case TypeKind::int_:
      return DatabaseKind::integer;
    case TypeKind::float_:
      return DatabaseKind::real;
    case TypeKind::duration:
      return DatabaseKind::duration;
    case TypeKind::string:
      return DatabaseKind::text;
    case TypeKind::bytes:
      return DatabaseKind::bytes;
    case TypeKind::list:
    case TypeKind::tuple:
      return DatabaseKind::list;
    default:
      return !data::is_moment(type) ? DatabaseKind::json
             : data::is_time(type)  ? DatabaseKind::time
                                    : DatabaseKind::date;
  }
}

void append_database_row(std::span<const vm::Held> cells, std::string& to) {
  thread_local std::string row;
  row.clear();
  for (const vm::Held cell : cells) append_value_cell(cell, 0, row);
  data::write_sized(row, to);
}

void append_reordered_rows(std::string_view rows, std::span<const std::uint32_t> places, std::string& to) {
  if (std::ranges::equal(places, std::views::iota(0UZ, places.size()))) return void(to += rows);
  std::vector<DatabaseCell> cells(std::ranges::max(places) + 1);
  std::string reordered;
  for (std::string_view row; data::read_sized(rows, row); reordered.clear()) {
    for (const std::uint32_t place : places) cells[place] = DatabaseCell::take(row);
    for (const DatabaseCell& cell : cells) cell.append_to(reordered);
    data::write_sized(reordered, to);
  }
}

}  // namespace m31::formats
