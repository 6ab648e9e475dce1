// `typed`: gives the cells of one column the type that all of them have, or the type that the program asks for.
#include <fmt/format.h>

#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/columns/typed_cells.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

// The column that is the first argument of a native call, with what `typed` was told.
class TypedColumn {
 public:
  enum Argument : std::uint32_t { cells, name, sources, options, date_type, time_type, wanted, earlier_rows };

  explicit TypedColumn(NativeCall& call, bool* has_warning = nullptr)
      : call_(call), has_warning_(has_warning), count_(vm::list_count(call.args[cells])) {
    const auto option = [&](std::uint32_t i) { return vm::field_slot(call.args[options], i); };
    for (std::size_t i = 0; i < vm::list_count(option(0)); ++i)
      said_.missing.emplace_back(vm::text_of(vm::list_at(option(0), i)));
    if (option(1)) said_.order = vm::held(option(1)).value ? data::DayOrder::day_first : data::DayOrder::month_first;
    said_.is_formatted = option(2) != 0;
    said_.decimal = vm::text_of(option(3)) == "," ? ',' : '.';
    if (!said_.missing.empty())
      convert(
          [&](Slot cell) { return std::optional(is_cell_or_string(cell) && said_.is_missing(text(cell)) ? 0 : cell); });
  }

  Slot cell(std::size_t i) const { return vm::list_at(call_.args[cells], i); }
  std::size_t count() const { return count_; }
  const FormSaid& said() const { return said_; }
  vm::Heap& heap() const { return call_.heap; }
  const Type* moment_type(bool is_time) const { return call_.types[is_time ? time_type : date_type]->args[0]; }
  std::size_t failed_row() const { return failed_row_; }

  static bool is_string(Slot cell) { return vm::held(cell).type->kind == TypeKind::string; }
  static bool is_cell_or_string(Slot cell) { return vm::cell_format(cell) != 0 || is_string(cell) || is_number(cell); }
  static bool is_number(Slot cell) {
    return vm::held(cell).type->kind == TypeKind::int_ || vm::held(cell).type->kind == TypeKind::float_;
  }
  static bool is_gap(Slot cell) {
    return !cell || (is_string(cell) && data::is_missing(vm::text_of(vm::held(cell).value)));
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
    const Slot streams = call_.args[sources];
    const auto* const table = vm::list_count(streams) ? native_object<TableStream>(vm::list_at(streams, 0)) : nullptr;
    const std::string line = table ? table->places().of(row) : "";
    return fmt::format("{}, column `{}`", line.empty() ? fmt::format("row {}", row + 1) : line,
                       vm::text_of(call_.args[name]));
  }
  std::string shown(std::size_t row) const {
    const Type* const any = types::basic(TypeKind::any);
    return data::show(any, vm::read(any, cell(row))).substr(0, 200);
  }
  void warn(std::size_t row, std::string_view what) const {
    if (has_warning_) return void(*has_warning_ = true);
    vm::warn(call_.fibril, fmt::format("typed: {}: {}", place(row), what));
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
  bool* const has_warning_;
  const std::size_t count_;
  FormSaid said_;
  std::size_t failed_row_ = 0;
  bool is_own_ = false;  // The list is a copy that nobody else has.
};

// ---------------------------------------------------------------------------------- a type that all cells have
bool is_number_of(const Type* type, Slot cell) {
  return cell && vm::as<vm::Box>(cell)->type_id == type->id && vm::cell_format(cell) != data::label_cell;
}

// An Int that a Float cannot hold is not a Float.
std::optional<Slot> number_as(const TypedColumn& column, const Type* type, Slot cell) {
  if (is_number_of(type, cell)) return cell;
  if (TypedColumn::is_gap(cell)) return 0;
  vm::Held x = vm::held(cell);
  data::CellFormat format = vm::cell_format(cell);
  std::string spelling;
  if (x.type->kind == TypeKind::string || format == data::label_cell) {
    spelling = TypedColumn::text(cell);
    data::CellNumber number;
    const char decimal = column.said().decimal.value_or('.');
    const bool is_plain = (decimal == '.' || !spelling.contains('.')) && data::read_number(spelling, number);
    if (!is_plain && !(column.said().is_formatted && data::read_formatted(spelling, decimal, number)))
      return std::nullopt;
    x = {types::basic(number.is_float ? TypeKind::float_ : TypeKind::int_),
         number.is_float ? vm::slot_of_float(number.real) : static_cast<Slot>(number.integer)};
    format = !is_plain || (format == data::label_cell && x.type == type) ? number.format : 0;
  } else {
    format = 0;
  }
  if (const auto whole = static_cast<std::int64_t>(x.value);
      x.type->kind == TypeKind::int_ && type->kind == TypeKind::float_ && whole <= 1LL << 53 && whole >= -(1LL << 53))
    x = {type, vm::slot_of_float(static_cast<double>(whole))};
  return x.type == type ? std::optional(column.make_cell(type, x.value, format, spelling)) : std::nullopt;
}

// Converts the strings of a column with `from_string`. Gaps become None, and cells of that type stay.
template <class FromString>
bool convert_strings(TypedColumn& column, const Type* type, FromString from_string) {
  return column.convert([&](Slot cell) -> std::optional<Slot> {
    if (vm::held(cell).type == type) return cell;
    if (TypedColumn::is_gap(cell)) return 0;
    return TypedColumn::is_string(cell) ? from_string(vm::text_of(vm::held(cell).value)) : std::nullopt;
  });
}

bool as_iso_moments(TypedColumn& column, const Type* type) {
  return convert_strings(column, type, [&](std::string_view text) -> std::optional<Slot> {
    const auto moment = data::iso_moment_of(type, text);
    if (!moment) return std::nullopt;
    return column.make_cell(type, vm::build(column.heap(), type, *moment), data::plain_cell);
  });
}

bool as_bools(TypedColumn& column) {
  const Type* const type = types::basic(TypeKind::boolean);
  return convert_strings(column, type, [&](std::string_view text) -> std::optional<Slot> {
    const auto truth = data::read_bool(text);
    if (!truth) return std::nullopt;
    return column.make_cell(type, *truth, data::kept_text, std::string(text));
  });
}

// What the strings of a column say about its dates.
struct DateSurvey {
  data::DayOrderVote vote;
  std::size_t dates = 0, others = 0, first_other = 0;
  std::optional<std::size_t> first_short;  // a date such as 30.09.25
  bool has_times = false;

  explicit DateSurvey(const TypedColumn& column) {
    constexpr std::size_t others_enough = 100;
    for (std::size_t i = 0; i < column.count() && others <= dates + others_enough; ++i) {
      vm::note_cancellable_work(cell_work);
      const Slot cell = column.cell(i);
      if (TypedColumn::is_gap(cell)) continue;
      if (const Type* const type = vm::held(cell).type; data::is_moment(type))
        has_times = has_times || data::is_time(type);
      else if (TypedColumn::is_string(cell) && add(vm::text_of(vm::held(cell).value), i))
        ++dates;
      else if (others++ == 0)
        first_other = i;
    }
  }

 private:
  bool add(std::string_view text, std::size_t row) {
    const auto spelt = data::SpeltMoment::of(text);
    if (!spelt || !(spelt->civil_day(data::DayOrder::day_first) || spelt->civil_day(data::DayOrder::month_first)))
      return false;
    if (spelt->needs_request()) {
      // Without its zeros, such a date is more likely a version.
      if (spelt->form == data::SpeltMoment::Form::compact || text.size() < 8) return false;
      if (!first_short) first_short = row;
    }
    vote.add(*spelt);
    has_times = has_times || spelt->has_time;
    return true;
  }
};

void warn_of_odd_date(const TypedColumn& column, std::size_t row) {
  const std::string cell = column.shown(row);
  column.warn(row, fmt::format("{} is not a date, so the column stays text and sorts as text; `typed(missing: [{}])` "
                               "reads it as a missing value",
                               cell, TypedColumn::is_string(column.cell(row)) ? cell : '"' + cell + '"'));
}

void warn_of_day_order(const TypedColumn& column, const DateSurvey& survey, std::size_t row) {
  const char* const why =
      column.said().order != data::DayOrder::unknown ? "is not a valid date in the order that `dayFirst` specifies"
      : survey.vote.is_split() ? "is among dates of which some have the day first and others the month"
                               : "may have the day or the month first";
  const bool can_be_said = column.said().order == data::DayOrder::unknown && !survey.vote.is_split();
  column.warn(row, fmt::format("{} {}, so the column stays text and sorts as text{}", column.shown(row), why,
                               can_be_said ? "; write `typed(dayFirst: True)` or `typed(dayFirst: False)`" : ""));
}

// These cells keep their spelling, because a program may go on using them as strings.
bool as_spelt_moments(TypedColumn& column) {
  const DateSurvey survey(column);
  if (survey.dates <= survey.others) return false;
  const bool is_order_said = column.said().order != data::DayOrder::unknown;
  if (survey.others > 0) {
    if (!survey.first_short) warn_of_odd_date(column, survey.first_other);
    return false;
  }
  if (survey.first_short && !is_order_said) return warn_of_day_order(column, survey, *survey.first_short), false;
  const data::DayOrder order = is_order_said ? column.said().order : survey.vote.order();
  std::string too_far;
  const bool is_converted = column.convert([&](Slot cell) -> std::optional<Slot> {
    if (!TypedColumn::is_string(cell) || TypedColumn::is_gap(cell)) return TypedColumn::is_gap(cell) ? 0 : cell;
    const std::string text = TypedColumn::text(cell);
    const auto spelt = data::SpeltMoment::of(text);
    const Type* type = column.moment_type(survey.has_times);
    auto moment = spelt ? spelt->as(type, order) : std::nullopt;
    if (!moment && spelt) {
      moment = spelt->day(order);
      type = column.moment_type(false);
      too_far = text;
    }
    if (!moment) return std::nullopt;
    return column.make_cell(type, vm::build(column.heap(), type, *moment), data::kept_text, text);
  });
  if (!is_converted) return warn_of_day_order(column, survey, column.failed_row()), false;
  for (std::size_t i = 0; !too_far.empty() && i < column.count(); ++i)
    if (column.cell(i) && TypedColumn::text(column.cell(i)) == too_far) {
      column.warn(i, std::exchange(too_far, {}) + " lies outside the years 1677 to 2262, and is read as its date");
    }
  return true;
}

// In a column that has no single type, a number is a label, and a code equals its number.
// Returns whether it has both numbers and strings.
bool mark_mixed_cells(TypedColumn& column) {
  const auto is_number = [whole = types::basic(TypeKind::int_)->id,
                          real = types::basic(TypeKind::float_)->id](Slot cell) {
    return cell && (vm::as<vm::Box>(cell)->type_id == whole || vm::as<vm::Box>(cell)->type_id == real);
  };
  const auto is_code = [](Slot cell) { return vm::cell_format(cell) == data::numeral_cell; };
  if (!column.has([&](Slot cell) { return is_number(cell) || is_code(cell); })) return false;
  const bool is_mixed = column.has(is_number) && column.has([](Slot cell) {
    return TypedColumn::is_string(cell) && !TypedColumn::is_gap(cell);
  });
  if (!is_mixed && !column.has(is_code)) return false;
  column.convert([&](Slot cell) {
    const data::CellFormat format = vm::cell_format(cell);
    const vm::Held x = vm::held(cell);
    if (format == data::numeral_cell) return std::optional(column.make_cell(x.type, x.value, data::typed_code_cell));
    if (format == 0 || format == data::label_cell || !TypedColumn::is_number(cell)) return std::optional(cell);
    return std::optional(column.make_cell(x.type, x.value, data::label_cell, TypedColumn::text(cell)));
  });
  return is_mixed;
}

// The reader may have taken the column for one of numbers, because it had only seen its beginning.
void mark_missing_strings(TypedColumn& column) {
  const auto is_mistaken = [](Slot cell) {
    return vm::is_missing_cell(cell) && vm::cell_format(cell) != data::missing_string_cell;
  };
  if (!column.has(is_mistaken)) return;
  column.convert([&](Slot cell) {
    if (!is_mistaken(cell)) return std::optional(cell);
    return std::optional(column.make_cell(vm::held(cell).type, vm::held(cell).value, data::missing_string_cell));
  });
}

// The first strings among numbers learn their place, so that the error of a sum can name it.
void give_origins(TypedColumn& column) {
  constexpr std::size_t origins_max = 16;
  std::size_t given = 0;
  for (std::size_t i = 0; i < column.count() && given < origins_max; ++i) {
    vm::note_cancellable_work(sizeof(vm::Box));
    const Slot cell = column.cell(i);
    if (!TypedColumn::is_string(cell) || TypedColumn::is_gap(cell)) continue;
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
  AskedType(const TypedColumn& typed, const Column& column) : typed_(typed), column_(column) {
    column_.order = typed.said().order;
  }

  std::optional<Slot> operator()(Slot cell) const {
    if (column_.kind == Column::Kind::any) return cell;
    if (!cell) return column_.optional ? std::optional<Slot>(0) : std::nullopt;
    if (column_.kind == Column::Kind::text)
      return shared_box(typed_.heap(), column_.type, vm::make_string(typed_.heap(), TypedColumn::text(cell)));
    const vm::Held x = vm::held(cell);
    const data::CellFormat format = column_.kind == Column::Kind::moment ? data::plain_cell : 0;
    if (x.type == column_.type && !TypedColumn::is_number(cell)) return typed_.make_cell(x.type, x.value, format);
    if (TypedColumn::is_number(cell) && column_.kind <= Column::Kind::real)
      if (const auto number = number_as(typed_, column_.type, cell)) return number;
    const std::string text =
        data::is_moment(x.type) ? data::iso_of(x.type, vm::read(x.type, x.value)) : TypedColumn::text(cell);
    Cell read;
    const bool is_formatted = typed_.said().is_formatted && !data::is_missing(text) &&
                              read_formatted_cell(column_, text, typed_.said().decimal.value_or('.'), read);
    if (!is_formatted && !read_cell(column_, text, read)) return std::nullopt;
    if (read.state == Cell::State::none) return 0;
    return typed_.make_cell(column_.type, cell_value(typed_.heap(), column_, read), format);
  }

  std::string advice(Slot cell) const {
    if (TypedColumn::is_gap(cell)) return fmt::format("; {}? allows missing values", types::show(column_.type));
    return cell_advice(column_, TypedColumn::text(cell));
  }

 private:
  const TypedColumn& typed_;
  Column column_;
};

// The argument `wanted` is the Type of a record, one of whose fields has the name of the column.
NativeStatus typed_as_asked(NativeCall& call) {
  const auto shape = RowShape::of(call.types[TypedColumn::wanted]->args[0]);
  if (!shape) return call.raise(ErrorKind::type_error, "typed: " + shape.error());
  const int number = shape->find(vm::text_of(call.args[TypedColumn::name]));
  ENSURE(number >= 0, shape->columns().size());
  const Column& wanted = shape->columns()[static_cast<std::size_t>(number)];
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

// args: a list of one stream, and the number of the row that it has just returned, or -1 before the first.
NativeStatus typed_note_place(NativeCall& call) {
  if (auto* const table = native_object<TableStream>(vm::list_at(call.args[0], 0)))
    static_cast<std::int64_t>(call.args[1]) < 0 ? table->expect_typed() : table->note_place(call.args[1]);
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

constexpr vm::NativeEntry typed_entries[] = {{"typed.byCells", typed_by_cells},
                                             {"typed.asAsked", typed_as_asked},
                                             {"typed.names", typed_field_names},
                                             {"typed.dayOrder", typed_day_order},
                                             {"typed.notePlace", typed_note_place}};

}  // namespace

void convert_by_cells(NativeCall& call, bool* has_warning) {
  TypedColumn column(call, has_warning);
  const auto as_numbers = [&](TypeKind kind) {
    const Type* const type = types::basic(kind);
    return !column.has([type](Slot cell) { return !is_number_of(type, cell); }) ||
           column.convert([&](Slot cell) { return number_as(column, type, cell); });
  };
  if (!as_numbers(TypeKind::int_) && !as_numbers(TypeKind::float_) &&
      !as_iso_moments(column, column.moment_type(false)) && !as_iso_moments(column, column.moment_type(true)) &&
      !as_bools(column) && !as_spelt_moments(column)) {
    mark_missing_strings(column);
    if (mark_mixed_cells(column)) give_origins(column);
  }
}

}  // namespace m31::words

namespace m31::vm {
extern const NativeTable typed_natives;
const NativeTable typed_natives = words::typed_entries;
}  // namespace m31::vm
