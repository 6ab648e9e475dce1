#include "kernel/formats/python/value_encoder.h"

#include <set>
#include <unordered_map>
#include <unordered_set>

#include "kernel/data/secret_text.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/saved_state.h"
#include "kernel/vm/table_schema.h"
#include "kernel/vm/work.h"

namespace m31::formats {
namespace {

using data::ColumnKind;
using types::TypeKind;

constexpr unsigned python_levels_max = 32;
constexpr std::size_t python_columns_max = 10'000;

bool has_string_keys(vm::Held map) {
  if (!vm::is_boxed(map.type->args[0])) return map.type->args[0]->kind == TypeKind::string;
  return std::ranges::all_of(vm::entries_of(map.value), [](const vm::MapEntry& entry) {
    return entry.hash == 0 || vm::held(entry.key).type->kind == TypeKind::string;
  });
}

bool is_list_of_rows(vm::Held list) {
  const types::Type* const item = list.type->args[0];
  if (vm::is_packed(list.value)) return vm::first_rows_of(list.value).has_names();
  if (!vm::is_boxed(item) && item->kind != TypeKind::map) return is_record_row(item);
  for (std::size_t i = 0; i < vm::list_count(list.value); ++i) {
    const vm::Held row = vm::held(item, vm::list_at(list.value, i));
    if (row.type->kind == TypeKind::map ? !has_string_keys(row) : !is_record_row(row.type)) return false;
  }
  return vm::list_count(list.value) > 0 || item->kind == TypeKind::any;
}

// Returns false if Python cannot hold it either.
bool add_outlier(ColumnBuilder& to, const vm::Outlier& outlier, std::string_view text) {
  constexpr std::int64_t year_1_us = -62'135'596'800'000'000, year_10000_us = 253'402'300'800'000'000;
  const __int128 us = outlier.value / 1000;
  if (!outlier.is_moment)
    to.add_row(ColumnKind::integer, sizeof outlier.value).add(outlier.value);
  else if (us >= year_1_us && us < year_10000_us)
    to.add_row(ColumnKind::zoned_time, 1'000'000, vm::Outlier::has_zone(text) ? "UTC" : "")
        .add(static_cast<std::int64_t>(us));
  else
    return false;
  return true;
}

void add_moment(ColumnBuilder& to, vm::Unboxed x) {
  const auto field = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  if (data::is_time(x.type)) {
    const bool has_zone = !x.box || vm::format_of_moment(x.box) != data::clock_cell;
    const std::string_view zone = has_zone ? vm::text_of(vm::field_slot(x.value, 1)) : "";
    return to.add_row(ColumnKind::zoned_time, 1'000'000'000, zone).add(field(0));
  }
  const data::CivilDay day{field(0), field(1), field(2)};
  if (day.year < 1 || day.year > 9999 || !day.exists())
    throw ValueEncoder::Refusal{
        ErrorKind::value_error,
        "Python has no date " + data::iso_of(x.type, vm::read(x.type, x.value)) + ": pass it as a string"};
  to.add_row(ColumnKind::date).add(static_cast<std::int32_t>(day.number()));
}

// Collects the schemas of a table's rows for its note (column_builder.h).
class RowSchemas {
 public:
  explicit RowSchemas(vm::Slot list) : is_whole_((vm::object(list)->header & vm::flag_original_table) != 0) {}

  // Returns whether all rows so far have a schema.
  bool add(vm::Slot boxed, std::size_t number) {
    const vm::Slot schema = is_complete_ ? vm::schema_of(boxed) : 0;
    if (!schema) return is_complete_ = false;
    is_whole_ = is_whole_ && vm::number_in_table(boxed) == number;
    if (std::exchange(last_, schema) != schema && seen_.insert(vm::text_of(schema).data()).second)
      schemas_.push_back(vm::text_of(schema));
    return true;
  }

  // A derived table only needs the first line of a schema, which has the types. Even that is left out if it is out of
  // proportion, because each of many small groups would otherwise carry all the categories of a large table.
  void write(words::GrowingBytes& note, std::size_t rows, std::size_t columns) const {
    if (!is_complete_ || schemas_.empty()) return;
    const bool is_whole = is_whole_ && schemas_.size() == 1;
    const std::size_t line_bytes_max = 32'768 + 512 * (rows + columns);
    note.append(static_cast<char>(is_whole));
    std::set<std::string_view> needed;
    for (const std::string_view schema : schemas_) {
      const std::size_t size = is_whole ? schema.size() : schema.substr(0, line_bytes_max).find('\n');
      if (size == std::string_view::npos) return;
      needed.insert(schema.substr(0, size));
    }
    for (const std::string_view schema : needed) {
      append_count(schema.size(), note);
      note.append(schema);
    }
  }

 private:
  bool is_whole_, is_complete_ = true;
  vm::Slot last_ = 0;
  std::unordered_set<const void*> seen_;
  std::vector<std::string_view> schemas_;
};

}  // namespace

void ValueEncoder::count(std::size_t bytes) {
  bytes_ += bytes;
  if (bytes_ - checked_bytes_ < cancellable_bytes) return;
  if (bytes_ > data::python_value_bytes_max)
    throw Refusal{ErrorKind::limit_exceeded, "at most 1 GiB can be passed to Python at once: divide it with `chunk`"};
  vm::note_work(bytes_ - checked_bytes_);
  cancellation_point(checked_bytes_ = bytes_);
}

void ValueEncoder::add(ColumnBuilder& to, vm::Held declared, Place place) {
  const vm::Unboxed x{vm::held(declared.type, declared.value), vm::is_boxed(declared.type) ? declared.value : 0};
  count(sizeof(vm::Slot));
  const TypeKind kind = x.type->kind;
  if (kind == TypeKind::string) return add_string(to, x);
  if ((kind != TypeKind::int_ && kind != TypeKind::float_) || vm::cell_format(x.box) == data::label_cell)
    return add_other(to, x, place);
  if (kind == TypeKind::float_ && ((vm::cell_format(x.box) & data::decimal_mark) != 0 || vm::loses_cents(x.box)))
    return add_decimal(to, x);
  to.add_row(kind == TypeKind::int_ ? ColumnKind::integer : ColumnKind::real).add(x.value);
}

void ValueEncoder::add_other(ColumnBuilder& to, vm::Unboxed x, Place place) {
  if (place.level > python_levels_max)
    throw Refusal{ErrorKind::limit_exceeded, "a value for Python can be nested at most 32 levels deep"};
  const Place inner{place.makes_tables, place.level + 1};
  switch (x.type->kind) {
    case TypeKind::never:
    case TypeKind::none:
      return void(to.add_row(ColumnKind::none));
    case TypeKind::boolean:
      return to.add_row(ColumnKind::boolean).add(x.value != 0);
    case TypeKind::int_:
    case TypeKind::float_: {  // It is a label, such as 3.10 beside 3.9.2.
      vm::CellText room;
      return add_text(to, vm::text_of_cell(x.box, room));
    }
    case TypeKind::duration:
      return to.add_row(ColumnKind::duration).add(x.value);
    case TypeKind::bytes:
      count(vm::text_of(x.value).size());
      return to.add_row(ColumnKind::bytes).add_text(vm::text_of(x.value));
    case TypeKind::range:
      return add_fields(to, ColumnKind::range, x, inner);
    case TypeKind::tuple:
      return add_fields(to, ColumnKind::tuple, x, inner);
    case TypeKind::list:
      return place.makes_tables && is_list_of_rows(x) ? add_table(to, x, {false, inner.level})
                                                      : add_list(to, x, {false, inner.level});
    case TypeKind::map:
      return add_entries(to, ColumnKind::map, x, inner);
    case TypeKind::named:
      if (data::is_moment(x.type)) return add_moment(to, x);
      if (vm::is_sum(x.type)) return add_case(to, x, inner);
      if (types::is_set(x.type))
        return add_entries(to, ColumnKind::set, {vm::field_types(x.type, 0)[0], vm::field_slot(x.value, 0)}, inner);
      [[fallthrough]];
    case TypeKind::record:
      return add_fields(to, ColumnKind::record, x, inner);
    default:
      break;
  }
  const data::Datum handle = vm::read(x.type, x.value);
  if (shows_handles_) return add_text(to, data::show(x.type, handle));
  if (x.type->kind == TypeKind::secret)
    throw Refusal{ErrorKind::denied, data::refusal_of_secret(handle, "passed to Python")};
  throw Refusal{ErrorKind::type_error, "only data can be passed to Python, and not a " + types::show(x.type)};
}

void ValueEncoder::add_text(ColumnBuilder& to, std::string_view text, bool is_gap) {
  count(text.size());
  ColumnBuilder::Part& part = to.add_row(ColumnKind::text);
  part.add_text(text);
  part.gaps += is_gap ? 1 : 0;
}

void ValueEncoder::add_decimal(ColumnBuilder& to, vm::Unboxed x) {
  vm::CellText room;
  const std::string_view digits = vm::text_of_cell(x.box, room);
  count(digits.size());
  ColumnBuilder::Part& part = to.add_row(ColumnKind::real, data::decimal_mark);
  part.add(x.value);
  part.note.append(digits);
  part.note.append(' ');
}

void ValueEncoder::add_string(ColumnBuilder& to, vm::Unboxed x) {
  const data::CellFormat format = vm::cell_format(x.box);
  if (format == data::missing_value_cell) return void(to.add_row(ColumnKind::none));
  if (format == data::outlier_cell)
    if (const auto outlier = vm::Outlier::in(x.box); outlier && add_outlier(to, *outlier, vm::text_of(x.value))) return;
  add_text(to, vm::text_of(x.value), format == data::missing_cell);
}

void ValueEncoder::add_fields(ColumnBuilder& to, ColumnKind kind, vm::Held x, Place inner) {
  ColumnBuilder::Part& part = to.add_row(kind, x.type->id);
  const auto types = vm::field_types(x.type, 0);
  if (part.rows == 1) {
    count(types.size() * sizeof part);
    part.fields.resize(types.size());
    for (const std::string_view name : types::field_names(x.type)) part.names.emplace_back(name);
  }
  for (std::uint32_t i = 0; i < types.size(); ++i) add(part.fields[i], {types[i], vm::field_slot(x.value, i)}, inner);
}

void ValueEncoder::add_entries(ColumnBuilder& to, ColumnKind kind, vm::Held map, Place inner) {
  ColumnBuilder::Part& part = to.add_row(kind);
  part.fields.resize(kind == ColumnKind::map ? 2 : 1);
  for (const vm::MapEntry& entry : vm::entries_of(map.value)) {
    if (entry.hash == 0) continue;
    // Keys that are missing cells stay strings, because "" and "NA" would otherwise become one key.
    const bool is_missing = vm::is_boxed(map.type->args[0]) && vm::is_missing_cell(entry.key);
    add(part.fields[0], is_missing ? vm::held(entry.key) : vm::Held{map.type->args[0], entry.key},
        {false, inner.level});
    if (kind == ColumnKind::map) add(part.fields[1], {map.type->args[1], entry.value}, inner);
  }
  part.add(static_cast<std::uint32_t>(part.fields[0].rows()));
}

// It has the same form as in JSON, from which an annotation restores it.
void ValueEncoder::add_case(ColumnBuilder& to, vm::Held x, Place inner) {
  const types::Constructor& chosen = x.type->constructors[vm::field_slot(x.value, 0)];
  ColumnBuilder::Part& part = to.add_row(ColumnKind::map);
  part.fields.resize(2);
  add_text(part.fields[0], "type");
  add_text(part.fields[1], chosen.name);
  for (std::uint32_t i = 0; i < chosen.fields.size(); ++i) {
    add_text(part.fields[0], chosen.fields[i]);
    add(part.fields[1], {chosen.types[i], vm::field_slot(x.value, i + 1)}, inner);
  }
  part.add(static_cast<std::uint32_t>(part.fields[0].rows()));
}

void ValueEncoder::add_list(ColumnBuilder& to, vm::Held list, Place inner) {
  ColumnBuilder::Part& part = to.add_row(ColumnKind::list);
  part.fields.resize(1);
  vm::ListItems items(list.value);
  for (std::size_t i = 0; i < vm::list_count(list.value); ++i)
    add(part.fields[0], {list.type->args[0], items.at(i)}, inner);
  part.add(static_cast<std::uint32_t>(part.fields[0].rows()));
}

void ValueEncoder::fill_up(ColumnBuilder& column, std::size_t rows) {
  for (; column.rows() < rows; count(sizeof(vm::Slot))) column.add_row(ColumnKind::none);
}

// Numbers and strings are copied directly. The rarer cells are boxed in a temporary heap.
void ValueEncoder::add_packed_rows(std::span<ColumnBuilder> to, const vm::ColumnTable& table, Place inner) {
  using Kind = vm::CellForm::Kind;
  const std::shared_ptr<vm::Fibril> holder(vm::make_holder(), vm::destroy);
  for (std::size_t row = 0; row < table.row_count; ++row) {
    for (std::size_t i = 0; i < to.size(); ++i) {
      const vm::FlatCell cell = table.columns[i].at(row);
      const data::CellFormat format = cell.form.format;
      if (cell.form.is_number() && (format & data::decimal_mark) == 0 && !data::keeps_text(format)) {
        count(sizeof(vm::Slot));
        to[i].add_row(cell.form.kind == Kind::integer ? ColumnKind::integer : ColumnKind::real).add(cell.word);
      } else if (cell.form.kind == Kind::text && format != data::missing_value_cell && format != data::outlier_cell) {
        count(sizeof(vm::Slot));
        add_text(to[i], cell.text, format == data::missing_cell);
      } else {
        add(to[i], {types::basic(TypeKind::any), cell.make_any(holder->heap)}, inner);
      }
    }
  }
}

// The table has each column that any of its rows has.
void ValueEncoder::add_table(ColumnBuilder& to, vm::Held list, Place inner) {
  ColumnBuilder::Part& table = to.add_row(ColumnKind::table);
  std::unordered_map<std::string, std::size_t> numbers;
  const auto column_named = [&](std::string_view name) {
    const auto [known, is_new] = numbers.try_emplace(std::string(name), numbers.size());
    if (!is_new) return known->second;
    if (numbers.size() > python_columns_max)
      throw Refusal{ErrorKind::limit_exceeded, "a table for Python can have at most 10,000 columns"};
    count(sizeof table + name.size());
    table.names.emplace_back(name);
    table.fields.emplace_back();
    return known->second;
  };
  const types::Type *const item = list.type->args[0], *last_type = nullptr;
  const std::size_t rows = vm::list_count(list.value);
  table.add(static_cast<std::uint32_t>(rows));
  if (vm::is_packed(list.value)) {
    for (const std::string_view name : types::field_names(vm::first_rows_of(list.value).row_type)) column_named(name);
    return add_packed_rows(table.fields, vm::rows_of(list.value), inner);
  }
  if (const types::Type* const row = rows == 0 && vm::is_boxed(item) ? vm::row_type_of_empty(list.value) : item)
    for (const std::string_view name : types::field_names(row)) column_named(name);
  RowSchemas schemas(list.value);
  if (rows == 0 && vm::is_boxed(item)) schemas.add(vm::columns_mark(list.value), 0);
  std::vector<std::size_t> columns;  // They belong to the fields of the last row.
  for (std::size_t number = 0; number < rows; ++number) {
    const vm::Held row = vm::held(item, vm::list_at(list.value, number));
    if (vm::is_boxed(item)) schemas.add(vm::list_at(list.value, number), number);
    const bool is_like_last = std::exchange(last_type, row.type) == row.type && row.type->kind != TypeKind::map;
    std::size_t field = 0;
    each_field(row, [&](std::string_view name, vm::Held cell) {
      if (!is_like_last) {
        if (field == columns.size()) columns.push_back(column_named(name));
        if (table.names[columns[field]] != name) columns[field] = column_named(name);
        fill_up(table.fields[columns[field]], number);
      }
      add(table.fields[columns[field++]], cell, inner);
    });
  }
  for (ColumnBuilder& column : table.fields) fill_up(column, rows);
  schemas.write(table.note, rows, table.fields.size());
  count(table.note.size());
}

}  // namespace m31::formats
