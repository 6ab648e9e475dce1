// Tables to and from their packed form (kernel/data/packed_table.h), in which they reach SQLite and workbooks.
#include <fmt/format.h>

#include <unordered_map>

#include "kernel/base/utf8.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/column_names.h"
#include "kernel/data/moment.h"
#include "kernel/data/packed_table.h"
#include "kernel/data/rounded_numbers.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/columns/unpacked_cell.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {
namespace {

using types::TypeKind;
using Packed = data::PackedCell;

// Returns the digits of a decimal, or nothing unless its Float has lost some.
std::string_view rounded_digits_of(Slot cell) {
  vm::CellText unused;
  const std::string_view digits = data::keeps_text(vm::cell_format(cell)) || vm::is_numeral(cell)
                                      ? data::portable_number(vm::text_of_cell(cell, unused))
                                      : "";
  return data::is_rounded_as_float(digits) ? digits : "";
}

// A workbook has no parts of a millisecond, and shows no negative Duration. It only has an offset in the format of a
// cell, which other programs would drop from the copy of a table.
bool is_unfit_for_sheet(Slot cell) {
  constexpr std::int64_t ms_ns = 1'000'000, duration_ns_max = ms_ns * 86'400'000 * 100'000;
  const auto [type, value] = vm::held(cell);
  if (const auto ns = static_cast<std::int64_t>(value); type->kind == TypeKind::duration)
    return ns < 0 || ns > duration_ns_max || ns % ms_ns != 0;
  return data::is_time(type) && (static_cast<std::int64_t>(vm::field_slot(value, 0)) % ms_ns != 0 ||
                                 (vm::cell_format(cell) != 0 && vm::text_of(vm::field_slot(value, 1)) != "UTC"));
}

// How the cells of one column are packed.
class ColumnPacker {
 public:
  // `query` is in lower case, and empty for a workbook.
  ColumnPacker(Slot column, std::string_view query) : column_(column), is_for_sheet_(query.empty()) {
    for (std::size_t i = 0; i < vm::list_count(column); ++i) {
      cancellable_work(sizeof(vm::Box));
      const Slot cell = vm::list_at(column, i);
      const types::Type* const type = vm::held(cell).type;
      has_values_ = has_values_ || (cell && type->kind != TypeKind::string);
      if (vm::cell_format(cell) == data::label_cell || data::is_numeral(vm::cell_format(cell)))
        note_numeral(cell);
      else if (type->kind == TypeKind::string)
        note_string(vm::text_of(vm::held(cell).value));
      has_unfit_times_ = has_unfit_times_ || (is_for_sheet_ && is_unfit_for_sheet(cell));
      if (vm::cell_format(cell) != data::kept_text) continue;
      // A query that compares with the string 'true' was written for a column of strings.
      if (type->kind == TypeKind::boolean) keeps_texts_ = query.contains("'true'") || query.contains("'false'");
    }
    keeps_texts_ = keeps_texts_ || (has_versions_ && !numerals_.empty());
  }

  Packed pack(std::size_t row, std::string& room) const {
    const Slot cell = row < vm::list_count(column_) ? vm::list_at(column_, row) : 0;
    if (!cell || (has_values_ && vm::is_missing_cell(cell))) return {};
    if (vm::CellText unused; keeps_texts_ && data::keeps_text(vm::cell_format(cell)))
      return {Packed::Kind::text, 0, vm::text_of_cell(cell, unused)};
    const bool is_number = !keeps_texts_ && data::is_numeral(vm::cell_format(cell));
    const auto [type, value] = is_number ? vm::held_as_number(cell) : vm::held(cell);
    switch (type->kind) {
      case TypeKind::int_:
        return {Packed::Kind::integer, value};
      case TypeKind::float_:
        if (const std::string_view digits = is_for_sheet_ ? rounded_digits_of(cell) : ""; !digits.empty())
          return {Packed::Kind::text, 0, digits};
        return {Packed::Kind::real, value};
      case TypeKind::boolean:
        return {Packed::Kind::boolean, value};
      case TypeKind::duration:
        if (!has_unfit_times_) return {Packed::Kind::duration, value};
        return {Packed::Kind::text, 0, room = data::cell_text(type, vm::read(type, value))};
      case TypeKind::string:
        return {Packed::Kind::text, 0, vm::text_of(value)};
      case TypeKind::bytes:
        return {Packed::Kind::bytes, 0, vm::text_of(value)};
      default:
        room = data::display(type, vm::read(type, value));
        if (has_unfit_times_ && data::is_time(type)) {
          if (vm::format_of_moment(cell) == data::clock_cell && room.ends_with('Z')) room.pop_back();
          return {Packed::Kind::text, 0, room};
        }
        return {data::is_time(type)     ? Packed::Kind::time
                : data::is_moment(type) ? Packed::Kind::day
                                        : Packed::Kind::text,
                0, room};
    }
  }

 private:
  // These go as numbers, so that prices beside "sold out" can be compared, unless that would merge 3.1 and 3.10, or
  // drop the zeros of a code.
  void note_numeral(Slot cell) {
    if (keeps_texts_) return;
    vm::CellText unused;
    const std::string_view text = vm::text_of_cell(cell, unused);
    const auto [known, is_new] = numerals_.try_emplace(vm::hash_value(types::basic(TypeKind::any), cell), text);
    keeps_texts_ = data::is_code(text) || (!is_new && known->second != text);
  }
  void note_string(std::string_view text) {
    has_versions_ =
        has_versions_ || (text.size() >= 5 && text[0] >= '0' && text[0] <= '9' &&
                          text.find_first_not_of("0123456789.") == std::string_view::npos && text.contains('.'));
  }

  const Slot column_;
  const bool is_for_sheet_;
  std::unordered_map<std::uint64_t, std::string_view> numerals_;
  bool has_values_ = false, has_versions_ = false, keeps_texts_ = false, has_unfit_times_ = false;
};

// `query` is in lower case.
bool names_column(std::string_view query, std::string_view column) {
  const std::string name = words::lower(column);
  const auto is_in_name = [&](std::size_t at) {
    return at < query.size() && (std::isalnum(static_cast<unsigned char>(query[at])) != 0 || query[at] == '_');
  };
  for (std::size_t at = query.find(name); at != std::string_view::npos; at = query.find(name, at + 1))
    if (!is_in_name(at - 1) && !is_in_name(at + name.size())) return true;
  return false;
}

// args: a table by its columns, and a query. SQL would sum and order the spellings of an undecided column.
NativeStatus check_decided(NativeCall& call) {
  const std::string query = words::lower(vm::text_of(call.args[1]));
  std::unordered_map<std::string, std::string_view> named;
  for (const vm::MapEntry& column : vm::entries_of(call.args[0])) {
    if (!column.hash || !names_column(query, vm::text_of(column.key))) continue;
    const auto [first, is_new] = named.try_emplace(words::lower(vm::text_of(column.key)), vm::text_of(column.key));
    if (!is_new)
      return call.raise(ErrorKind::value_error, fmt::format("SQL ignores letter case, so the query could mean the "
                                                            "column `{}` or `{}`; rename one with `renameColumns`",
                                                            first->second, vm::text_of(column.key)));
    for (std::size_t i = 0; i < vm::list_count(column.value); ++i) {
      cancellable_work(sizeof(vm::Box));
      if (const Slot cell = vm::list_at(column.value, i); vm::is_doubtful(cell))
        return call.raise(ErrorKind::type_error, fmt::format("the query uses the column `{}`, but {}",
                                                             vm::text_of(column.key), vm::why_in_doubt(cell)));
    }
  }
  return done(call, 0);
}

// args: a Map of tables by their names, and the query that reads them. Each becomes a sized name and a sized table.
NativeStatus pack_tables(NativeCall& call) {
  const std::string query = words::lower(vm::text_of(call.args[1]));
  std::string all, room;
  for (const vm::MapEntry& table : vm::entries_of(call.args[0])) {
    if (!table.hash) continue;
    std::vector<std::string_view> names;
    std::vector<ColumnPacker> columns;
    std::size_t rows = 0;
    for (const vm::MapEntry& column : vm::entries_of(table.value)) {
      if (!column.hash) continue;
      names.push_back(vm::text_of(column.key));
      rows = std::max<std::size_t>(rows, vm::list_count(column.value));
      columns.emplace_back(column.value, query);
    }
    std::string bytes;
    data::write_column_names(names, bytes);
    for (std::size_t row = 0; row < rows; ++row)
      for (const ColumnPacker& column : columns) {
        const Packed packed = column.pack(row, room);
        packed.write(bytes);
        cancellable_work(cell_work + packed.text.size(), all.size() + bytes.size());
      }
    data::write_sized(vm::text_of(table.key), all);
    data::write_sized(bytes, all);
  }
  return done(call, vm::make_string(call.heap, all, true));
}

// Returns 0 if the text is not such a date or time.
Slot unpacked_moment(NativeCall& call, const Packed& cell) {
  const bool is_time = cell.kind == Packed::Kind::time || cell.kind == Packed::Kind::computed_time;
  const types::Type* const type = call.types[is_time ? 2 : 1]->args[0];
  const data::CellFormat format = cell.kind >= Packed::Kind::computed_day ? data::kept_text : data::plain_cell;
  if (const auto moment = data::iso_moment_of(type, cell.text))
    return vm::make_cell(call.heap, type, vm::build(call.heap, type, *moment), format, cell.text);
  if (!is_time || !vm::Outlier::read(cell.text)) return 0;
  return vm::make_cell(call.heap, types::basic(TypeKind::string), vm::make_string(call.heap, cell.text),
                       data::outlier_cell);
}

// args: the helper's answer, which it made of hostile bytes; Type[time.Date], Type[time.Time].
NativeStatus unpack_table(NativeCall& call) {
  const data::Text kept = words::counted_text(call.args[0]);
  std::string_view bytes = kept.view();
  for (const std::string& warning : data::read_column_names(bytes)) vm::warn(call.fibril, warning);
  std::vector<std::string> names = data::read_column_names(bytes);
  data::make_names_distinct(names);
  vm::Root table(call.heap, vm::make_map(call.heap, true, true, 0));
  for (const std::string& name : names) column_named(call.heap, table, name, 0);
  for (std::size_t i = 0; !bytes.empty(); i = (i + 1) % names.size()) {
    Packed packed;
    if (names.empty() || !packed.read(bytes)) return call.raise(ErrorKind::bad_data, "the parser's reply is malformed");
    vm::note_cancellable_work(cell_work);
    const Slot cell = unpacked_cell(call, packed);
    vm::share(cell);
    append_cell(call.heap, column_at(table.get(), i), cell);
  }
  return done(call, table.get());
}

// args: the columns of a sheet, which no program has seen. As in CSV, NA and its like become None unless the column is
// text, and a string that spells a number is ordered by its value. Times have no zone there, unless
// their format shows an offset.
NativeStatus mark_sheet_cells(NativeCall& call) {
  for (const vm::MapEntry& column : vm::entries_of(call.args[0])) {
    vm::note_cancellable_work(sizeof(vm::Box) * vm::list_count(column.value));
    const std::span cells(vm::items_of(column.value), vm::list_count(column.value));
    const auto is_string = [](Slot cell) { return vm::held(cell).type->kind == TypeKind::string; };
    const auto text_in = [](Slot cell) { return vm::text_of(vm::held(cell).value); };
    bool has_values = false, has_text = false;
    for (const Slot cell : cells) {
      data::CellNumber number;
      has_values |= cell && !is_string(cell);
      if (const auto [type, time] = vm::held(cell);
          data::is_time(type) && vm::text_of(vm::field_slot(time, 1)) == "UTC")
        vm::object(cell)->header |= Slot{data::clock_cell} << 16;
      if (!is_string(cell) || vm::is_outlier(cell) || data::is_missing(text_in(cell))) continue;
      if (data::read_number(text_in(cell), number) || data::is_code(text_in(cell)))
        vm::object(cell)->header |= Slot{data::numeral_cell} << 16;
      else
        has_text = true;
    }
    for (Slot& cell : has_values && !has_text ? cells : std::span<Slot>())
      if (is_string(cell) && data::is_missing(text_in(cell))) cell = 0;
  }
  return done(call, call.args[0]);
}

constexpr vm::NativeEntry packed_entries[] = {{"columns.markMissing", mark_sheet_cells, 1},
                                              {"columns.checkDecided", check_decided},
                                              {"columns.pack", pack_tables},
                                              {"columns.unpack", unpack_table}};

}  // namespace

Slot unpacked_cell(NativeCall& call, const Packed& cell) {
  constexpr TypeKind kinds[] = {TypeKind::none,     TypeKind::int_,   TypeKind::float_, TypeKind::boolean,
                                TypeKind::duration, TypeKind::string, TypeKind::bytes};
  const bool is_moment = cell.kind >= Packed::Kind::day;
  if (const Slot moment = is_moment ? unpacked_moment(call, cell) : 0) return moment;
  const types::Type* const type = types::basic(is_moment ? TypeKind::string : kinds[static_cast<int>(cell.kind)]);
  if (cell.kind == Packed::Kind::boolean) return vm::make_cell(call.heap, type, cell.bits != 0, data::plain_cell);
  return shared_box(call.heap, type,
                    type->is_ref ? vm::make_string(call.heap, cell.text, cell.kind == Packed::Kind::bytes) : cell.bits);
}

}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable packed_natives;
const NativeTable packed_natives = formats::packed_entries;
}  // namespace m31::vm
