// `typed`: gives the cells of one column the type that all of them have, or the type that the program asks for.
#include <fmt/format.h>

#include "kernel/data/cell_text.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/columns/typed_cells.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::formats {
namespace {

using types::Type;
using types::TypeKind;

// The column that is the first argument of a native call, with what `typed` was told.
class TypedColumn {
 public:
  enum Argument : std::uint32_t { cells, name, sources, options, date_type, time_type, wanted, earlier_rows };

  explicit TypedColumn(NativeCall& call) : call_(call), count_(vm::list_count(call.args[cells])) {
    const auto option = [&](std::uint32_t i) { return vm::field_slot(call.args[options], i); };
    for (std::size_t i = 0; i < vm::list_count(option(0)); ++i)
      said_.missing.emplace_back(vm::text_of(vm::list_at(option(0), i)));
    if (option(1)) said_.order = vm::held(option(1)).value ? data::DayOrder::day_first : data::DayOrder::month_first;
    said_.is_formatted = option(2) != 0;
    if (option(3)) said_.decimal = vm::text_of(vm::held(option(3)).value)[0];
    if (reader() && !said_.decimal) said_.decimal = reader()->notation().decimal;
    if (!said_.missing.empty())
      convert(
          [&](Slot cell) { return std::optional(is_cell_or_string(cell) && said_.is_missing(text(cell)) ? 0 : cell); });
  }

  Slot cell(std::size_t i) const { return vm::list_at(call_.args[cells], i); }
  std::size_t count() const { return count_; }
  const FormSaid& said() const { return said_; }
  vm::Heap& heap() const { return call_.heap; }
  const TableStream* reader() const {
    const Slot streams = call_.args[sources];
    return vm::list_count(streams) ? words::native_object<TableStream>(vm::list_at(streams, 0)) : nullptr;
  }
  std::size_t failed_row() const { return failed_row_; }

  static bool is_string(Slot cell) { return vm::held(cell).type->kind == TypeKind::string; }
  static bool is_cell_or_string(Slot cell) { return vm::cell_format(cell) != 0 || is_string(cell) || is_number(cell); }
  static bool is_number(Slot cell) {
    return vm::held(cell).type->kind == TypeKind::int_ || vm::held(cell).type->kind == TypeKind::float_;
  }
  static bool is_gap(Slot cell) {
    return !cell || (is_string(cell) && data::is_gap(vm::text_of(vm::held(cell).value)));
  }
  // The result is a copy, because the heap may move the original.
  static std::string text(Slot cell) {
    const vm::Held x = vm::held(cell);
    vm::CellText room;
    if (vm::cell_format(cell) || x.type->kind == TypeKind::string) return std::string(vm::text_of_cell(cell, room));
    return data::display(x.type, vm::read(x.type, x.value));
  }

  Slot make_cell(const Type* type, Slot value, data::CellFormat format, std::string_view spelling = {}) const {
    if (type->is_ref) vm::share(value);
    const Slot box = vm::make_cell(call_.heap, type, value, format, spelling);
    vm::share(box);
    return box;
  }

  void replace(std::size_t i, Slot by) {
    vm::share(by);
    const vm::Root kept(call_.heap, by);
    if (!std::exchange(is_own_, true)) convert_from(count_, [](Slot same) { return std::optional(same); });
    vm::items_of(call_.args[cells])[i] = kept.get();
  }

  // `is_wanted` must not allocate, because this reads the list in place.
  template <class Predicate>
  bool has(Predicate is_wanted) const {
    constexpr std::size_t block = 1024;
    for (std::size_t at = 0; at < count_; at += block) {
      vm::note_cancellable_work(block * sizeof(vm::Box));
      const Slot* const first = vm::items_of(call_.args[cells]) + at;
      if (std::any_of(first, first + std::min(block, count_ - at), is_wanted)) return true;
    }
    return false;
  }

  // Replaces each cell by what `to_cell` returns. If that is nothing for one of them, the column stays as it was.
  template <class Convert>
  bool convert(Convert to_cell) {
    std::size_t same = 0;
    for (; same < count_; ++same) {
      vm::note_cancellable_work(sizeof(vm::Box));
      const std::optional<Slot> made = to_cell(cell(same));
      if (!made) return failed_row_ = same, false;
      if (*made != cell(same)) break;
    }
    return same == count_ || convert_from(same, to_cell);
  }

  // Returns "sales.csv, line 3, column `day`" or "row 2, column `day`".
  std::string place(std::size_t row) const {
    if (call_.arg_count > earlier_rows) row += call_.args[earlier_rows];
    const std::string line = reader() ? reader()->places().of(row) : "";
    return fmt::format("{}, column `{}`", line.empty() ? fmt::format("row {}", row + 1) : line,
                       vm::text_of(call_.args[name]));
  }
  std::string shown(std::size_t row) const {
    const Type* const any = types::basic(TypeKind::any);
    return data::show(any, vm::read(any, cell(row))).substr(0, 200);
  }

 private:
  template <class Convert>
  bool convert_from(std::size_t first, Convert to_cell) {
    const vm::Root made(call_.heap, vm::make_list(call_.heap, true, count_));
    // Equal cells mostly share a box. By its address, this is where that box may have been before.
    std::vector<std::uint32_t> seen(std::bit_ceil(std::min(count_, shared_boxes)));
    for (std::uint32_t i = 0; i < count_; ++i) {
      vm::note_cancellable_work(cell_work);
      const Slot each = cell(i);
      const std::uint32_t before = std::exchange(seen[each / 8 & (seen.size() - 1)], i);
      const std::optional<Slot> converted = i < first                            ? each
                                            : before < i && cell(before) == each ? vm::list_at(made.get(), before)
                                                                                 : to_cell(each);
      if (!converted) return failed_row_ = i, false;
      vm::share(*converted);
      append_cell(call_.heap, made.get(), *converted);
    }
    call_.args[cells] = made.get();
    is_own_ = true;
    return true;
  }

  NativeCall& call_;
  const std::size_t count_;
  FormSaid said_;
  std::size_t failed_row_ = 0;
  bool is_own_ = false;  // The list is a copy that nobody else has.
};

// ---------------------------------------------------------------------------------- a type that all cells have
// Returns the format of a number without any signs or marks of its spelling.
data::CellFormat standard_format(data::CellFormat format, std::string_view spelling) {
  return data::keeps_text(format) && data::portable_number(spelling).empty() ? 0 : format;
}

// An Int that a Float cannot hold is not a Float. REQUIRES: the cell is a number.
std::optional<Slot> number_as(const TypedColumn& column, const Type* type, Slot cell) {
  const vm::Held x = vm::held(cell);
  if (x.type == type) return cell;
  const auto whole = static_cast<std::int64_t>(x.value);
  if (type->kind != TypeKind::float_ || whole > 1LL << 53 || whole < -(1LL << 53)) return std::nullopt;
  return column.make_cell(type, vm::slot_of_float(static_cast<double>(whole)), 0);
}

Slot without_spelling(const TypedColumn& column, Slot cell) {
  const vm::Held x = vm::held(cell);
  if (!data::keeps_text(vm::cell_format(cell))) return cell;
  if (data::is_moment(x.type)) return column.make_cell(x.type, x.value, vm::format_of_moment(cell));
  const bool is_formatted =
      TypedColumn::is_number(cell) && standard_format(data::kept_text, TypedColumn::text(cell)) == 0;
  return is_formatted ? column.make_cell(x.type, x.value, 0) : cell;
}

// The strings of a column are surveyed as a reader does it, and its other values have to be of the same kind.
class ColumnContent {
 public:
  explicit ColumnContent(const TypedColumn& column)
      : notation_(column.said().notation(column.reader() ? column.reader()->notation().separator : ',')) {
    for (std::size_t i = 0; i < column.count(); ++i) {
      vm::note_cancellable_work(sizeof(vm::Box));
      if (const Slot cell = column.cell(i)) add(cell, !column.reader());
    }
  }

  bool has_strings() const { return has_strings_; }
  bool has_numbers() const { return has_numbers_; }
  data::KindOfColumn kind() const {
    using Of = data::KindOfColumn::Of;
    data::KindOfColumn kind = survey_.kind(notation_);
    if (kind.of == Of::regular) kind.of = kind.has_bools() ? Of::boolean : Of::moment;
    kind.has_time |= has_times_;
    const int kinds_of_values = int{has_numbers_ || kind.of == Of::number} +
                                int{has_moments_ || kind.of == Of::moment} + int{has_bools_ || kind.of == Of::boolean};
    if (has_others_ || kinds_of_values > 1) kind.of = Of::text;
    return kind;
  }

 private:
  void add(Slot cell, bool is_source_unknown) {
    const vm::Held x = vm::held(cell);
    if (x.type->kind == TypeKind::string) {
      has_strings_ = true;
      survey_.add(vm::text_of(x.value), false, notation_);
      // It may have stood between semicolons, where nothing speaks for a point.
      if (is_source_unknown && vm::cell_format(cell) == data::in_doubt(data::Doubt::decimal)) notation_.separator = ';';
    } else if (TypedColumn::is_number(cell)) {
      has_numbers_ = true;
    } else {
      (data::is_moment(x.type) ? has_moments_ : x.type->kind == TypeKind::boolean ? has_bools_ : has_others_) = true;
      has_times_ |= data::is_time(x.type);
    }
  }

  data::Notation notation_;
  data::ColumnSurvey survey_;
  bool has_strings_ = false, has_numbers_ = false, has_moments_ = false, has_times_ = false, has_bools_ = false;
  bool has_others_ = false;
};

// A zone that is no offset is a word, so most texts need not be read again.
data::CellFormat format_of_read_moment(const words::Cell& read, std::string_view text) {
  const bool lacks_zone = data::is_time(types::by_id(read.moment_type)) && std::isnan(read.real) &&
                          (is_ascii_digit(text.back()) || data::lacks_zone(data::kept_text, text));
  return lacks_zone ? data::clock_cell : data::plain_cell;
}

// Equal cells of a column share their box.
Slot shared_cell(vm::Heap& heap, const words::Cell& cell) {
  const Slot made = words::boxed_cell(heap, cell);
  if (vm::held(made).type->is_ref) vm::share(vm::held(made).value);
  return made;
}

bool convert_strings(TypedColumn& column, const data::KindOfColumn& kind) {
  const words::Column reading = words::column_of_kind(kind);
  return column.convert([&](Slot cell) -> std::optional<Slot> {
    if (!TypedColumn::is_string(cell) || vm::cell_format(cell) == data::outlier_cell) return cell;
    if (TypedColumn::is_gap(cell)) return 0;
    const std::string text = TypedColumn::text(cell);
    words::Cell read;
    if (!words::read_cell(reading, text, read)) return std::nullopt;
    if (read.state == words::Cell::State::moment)
      read.format = format_of_read_moment(read, text);
    else if (kind.of == data::KindOfColumn::Of::number)
      read.format = vm::cell_format(cell) != 0 ? standard_format(read.format, text) : 0;
    return shared_cell(column.heap(), read);
  });
}

void unify_numbers(TypedColumn& column) {
  const Type* const real = types::basic(TypeKind::float_);
  const auto is_of = [](const Type* type) { return [type](Slot cell) { return vm::held(cell).type == type; }; };
  if (column.has(is_of(real)) && column.has(is_of(types::basic(TypeKind::int_))))
    column.convert([&](Slot cell) { return TypedColumn::is_number(cell) ? number_as(column, real, cell) : cell; });
}

// The first strings among numbers learn their place, so that the error of a sum can name it.
void give_origins(TypedColumn& column) {
  constexpr std::size_t origins_max = 16;
  std::size_t given = 0;
  for (std::size_t i = 0; i < column.count() && given < origins_max; ++i) {
    vm::note_cancellable_work(sizeof(vm::Box));
    const Slot cell = column.cell(i);
    if (!TypedColumn::is_string(cell) || TypedColumn::is_gap(cell) || data::is_numeral(vm::cell_format(cell))) continue;
    ++given;
    if (!vm::origin_of_cell(cell).empty()) continue;
    vm::share(vm::held(cell).value);
    column.replace(
        i, vm::make_cell_with_origin(column.heap(), vm::held(cell).value, vm::cell_format(cell), column.place(i)));
  }
}

NativeStatus typed_by_cells(NativeCall& call) {
  convert_by_cells(call);
  vm::share(call.args[TypedColumn::cells]);
  return done(call, call.args[TypedColumn::cells]);
}

// It has the same arguments. Cells that were read one by one are read again, as those of one column of a CSV file.
NativeStatus typed_as_one_kind(NativeCall& call) {
  TypedColumn column(call);
  if (!column.has([](Slot cell) { return cell && !vm::cell_format(cell); })) {
    data::ColumnSurvey survey;
    for (std::size_t i = 0; i < column.count(); ++i) {
      vm::note_cancellable_work(cell_work);
      if (column.cell(i)) survey.add(TypedColumn::text(column.cell(i)), false, {});
    }
    const words::Column reading = words::column_of_kind(survey.kind({}));
    column.convert([&](Slot cell) -> std::optional<Slot> {
      const std::string text = cell ? TypedColumn::text(cell) : "";
      words::Cell read;
      return words::read_cell(reading, text, read) ? std::optional(shared_cell(column.heap(), read)) : std::nullopt;
    });
  }
  vm::share(call.args[TypedColumn::cells]);
  return done(call, call.args[TypedColumn::cells]);
}

// ------------------------------------------------------------------------------------ a type that is asked for
// Returns the order of the first date that has only one. `has_open` is set if a date before it has two.
data::DayOrder first_day_order(Slot cells, bool& has_open) {
  data::DayOrderVote vote;
  for (std::size_t i = 0; i < vm::list_count(cells) && vote.order() == data::DayOrder::unknown; ++i) {
    vm::note_cancellable_work(cell_work);
    const Slot cell = vm::list_at(cells, i);
    const auto spelt =
        TypedColumn::is_string(cell) ? data::SpeltMoment::of(vm::text_of(vm::held(cell).value)) : std::nullopt;
    has_open = has_open || (spelt && spelt->is_open());
    if (spelt && (spelt->first > 12 || spelt->second > 12)) vote.add(*spelt);
  }
  return vote.order();
}

// It reads a cell as `csv` reads it for a column of this type, so that both accept the same cells.
class AskedType {
 public:
  AskedType(const TypedColumn& typed, const words::Column& column) : typed_(typed), column_(column) {
    column_.cells.decimal = typed.said().decimal.value_or('.');
    if (typed.said().is_formatted) column_.cells.sign = data::any_sign;
    column_.order = typed.said().order;
  }

  std::optional<Slot> operator()(Slot cell) const {
    if (column_.kind == words::Column::Kind::any) return cell;
    if (!cell) return column_.optional ? std::optional<Slot>(0) : std::nullopt;
    if (column_.kind == words::Column::Kind::text)
      return shared_box(typed_.heap(), column_.type, vm::make_string(typed_.heap(), TypedColumn::text(cell)));
    const vm::Held x = vm::held(cell);
    data::CellFormat format = column_.kind == words::Column::Kind::moment ? vm::format_of_moment(cell) : 0;
    if (x.type == column_.type && !TypedColumn::is_number(cell)) return typed_.make_cell(x.type, x.value, format);
    if (TypedColumn::is_number(cell) && column_.kind <= words::Column::Kind::real)
      if (const auto number = number_as(typed_, column_.type, cell)) return without_spelling(typed_, *number);
    if (vm::cell_format(cell) == data::in_doubt(data::Doubt::decimal) && !typed_.said().decimal && !may_assume_point())
      return std::nullopt;
    const std::string text =
        data::is_moment(x.type) ? data::iso_of(x.type, vm::read(x.type, x.value)) : TypedColumn::text(cell);
    words::Cell read;
    if (!words::read_cell(column_, text, read)) return std::nullopt;
    if (read.state == words::Cell::State::none) return 0;
    if (data::is_time(column_.type) && !data::is_time(x.type) && data::lacks_zone(data::kept_text, text))
      format = data::clock_cell;
    return typed_.make_cell(column_.type, words::cell_value(typed_.heap(), column_, read), format);
  }

  std::string advice(Slot cell) const {
    if (TypedColumn::is_gap(cell)) return fmt::format("; {}? allows missing values", types::show(column_.type));
    words::Column as_read = column_;
    if (vm::cell_format(cell) == data::in_doubt(data::Doubt::decimal))
      as_read.cells.of = data::KindOfColumn::Of::doubtful;
    return words::cell_advice(as_read, TypedColumn::text(cell));
  }

 private:
  bool may_assume_point() const {
    return typed_.said().is_formatted && typed_.reader() && typed_.reader()->notation().separator != ';';
  }

  const TypedColumn& typed_;
  words::Column column_;
};

// The argument `wanted` is the Type of a record, one of whose fields has the name of the column.
NativeStatus typed_as_asked(NativeCall& call) {
  const auto shape = words::RowShape::of(call.types[TypedColumn::wanted]->args[0]);
  if (!shape) return call.raise(ErrorKind::type_error, "typed: " + shape.error());
  const int number = shape->find(vm::text_of(call.args[TypedColumn::name]));
  ENSURE(number >= 0, shape->columns().size());
  const words::Column& wanted = shape->columns()[static_cast<std::size_t>(number)];
  TypedColumn column(call);
  const AskedType asked(column, wanted);
  if (!column.convert(std::cref(asked))) {
    const std::size_t row = column.failed_row();
    return call.raise(ErrorKind::bad_data,
                      fmt::format("typed: {}: expected {}{}, found {}{}", column.place(row), types::show(wanted.type),
                                  wanted.optional ? "?" : "", column.shown(row), asked.advice(column.cell(row))));
  }
  vm::share(call.args[TypedColumn::cells]);
  return done(call, call.args[TypedColumn::cells]);
}

// args: the cells, the name of their column, and the Type of a record. Returns what comes first in their dates, "open"
// if they do not show that, or "" if it does not matter.
NativeStatus typed_day_order(NativeCall& call) {
  const Type* const record = call.types[2]->args[0];
  const int field = types::field_index(record, vm::text_of(call.args[1]));
  const bool has_dates = field >= 0 && data::is_moment(types::without_none(vm::field_types(record, 0)[field]));
  bool has_open = false;
  const data::DayOrder order = has_dates ? first_day_order(call.args[0], has_open) : data::DayOrder::unknown;
  if (order == data::DayOrder::unknown) return done(call, vm::make_string(call.heap, has_open ? "open" : ""));
  return done(call, vm::make_string(call.heap, order == data::DayOrder::day_first ? "day" : "month"));
}

// args: a list of one stream, and the number of the row that it has just returned.
NativeStatus typed_note_place(NativeCall& call) {
  if (auto* const table = words::native_object<TableStream>(vm::list_at(call.args[0], 0)))
    table->note_place(call.args[1]);
  return done(call, 0);
}

// Returns the names of the fields of Type[{..}].
NativeStatus typed_field_names(NativeCall& call) {
  const auto names = types::field_names(call.types[0]->args[0]);
  if (names.empty())
    return call.raise(ErrorKind::type_error, "the column types must be a record, such as {amount: Float}");
  vm::Root made(call.heap, vm::make_list(call.heap, true, names.size()));
  for (const std::string_view name : names) {
    const Slot text = vm::make_string(call.heap, name);
    vm::list_append(call.heap, made, text);
  }
  return done(call, made.get());
}

constexpr vm::NativeEntry typed_entries[] = {
    {"typed.byCells", typed_by_cells},  {"typed.asOneKind", typed_as_one_kind}, {"typed.asAsked", typed_as_asked},
    {"typed.names", typed_field_names}, {"typed.dayOrder", typed_day_order},    {"typed.notePlace", typed_note_place}};

}  // namespace

void convert_by_cells(NativeCall& call) {
  TypedColumn column(call);
  const ColumnContent content(column);
  const data::KindOfColumn kind = content.kind();
  if (content.has_strings() && (kind.of == data::KindOfColumn::Of::text || !convert_strings(column, kind))) {
    if (content.has_numbers() || kind.has_strays) give_origins(column);
    return;
  }
  if (column.has([](Slot cell) { return data::keeps_text(vm::cell_format(cell)); }))
    column.convert([&](Slot cell) { return std::optional(without_spelling(column, cell)); });
  unify_numbers(column);
}

}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable typed_natives;
const NativeTable typed_natives = formats::typed_entries;
}  // namespace m31::vm
