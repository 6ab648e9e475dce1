#include "kernel/words/streams/row_shape.h"

#include <algorithm>
#include <cmath>

#include "kernel/data/codec.h"
#include "kernel/data/datum.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/flat_cell.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/short_text.h"

namespace m31::words {

using types::Type;
using types::TypeKind;

namespace {

bool kind_of(const Type* type, Column::Kind& kind) {
  switch (type->kind) {
    case TypeKind::int_: kind = Column::Kind::integer; return true;
    case TypeKind::float_: kind = Column::Kind::real; return true;
    case TypeKind::string: kind = Column::Kind::text; return true;
    case TypeKind::boolean: kind = Column::Kind::boolean; return true;
    case TypeKind::any: kind = Column::Kind::any; return true;
    default: break;
  }
  kind = Column::Kind::moment;
  return data::is_moment(type);
}

vm::Slot boxed(vm::Heap& heap, TypeKind kind, vm::Slot value) {
  return vm::make_box(heap, types::basic(kind)->id, value, kind == TypeKind::string);
}

// Checkpoints have these bytes before the two numbers of each column.
constexpr std::size_t unused_column_bytes = 4;

}  // namespace

std::expected<RowShape, std::string> RowShape::of(const Type* row) {
  RowShape shape;
  shape.type_ = row;
  std::span<const std::string_view> names;
  std::span<const Type* const> fields;
  if (row->kind == TypeKind::record) {
    names = row->names;
    fields = row->args;
  } else if (row->kind == TypeKind::named && !row->decl->is_sum && row->constructors.size() == 1) {
    names = row->constructors[0].fields;
    fields = row->constructors[0].types;
  } else {
    return std::unexpected("the row type must be a record, not " + types::show(row));
  }
  for (std::size_t i = 0; i < fields.size(); ++i) {
    Column& column = shape.columns_.emplace_back();
    column.name = names[i];
    column.type = fields[i];
    if (fields[i]->kind == TypeKind::union_ && fields[i]->args.size() == 2 && types::is_subset(types::basic(TypeKind::none), fields[i])) {
      column.optional = true;
      column.type = fields[i]->args[fields[i]->args[0]->kind == TypeKind::none ? 1 : 0];
    }
    if (!kind_of(column.type, column.kind))
      return std::unexpected("the column `" + std::string(names[i]) + "` cannot hold a " + types::show(fields[i]) +
                             ": the supported types are Int, Float, String, Bool, time.Date, time.Time, Any, and their optional forms (T?)");
  }
  return shape;
}

void RowShape::write_to(std::string& bytes) const {
  codec::write(type_, bytes);
  for (const Column& column : columns_) {
    bytes.append(unused_column_bytes, '\0');
    codec::write(column.origins_given, bytes);
    codec::write(column.order, bytes);
  }
}

bool RowShape::read_from(std::string_view& bytes) {
  if (!codec::read(bytes, type_)) return false;
  if (!type_) return true;
  auto shape = of(type_);
  if (shape) *this = std::move(*shape);
  return shape && std::ranges::all_of(columns_, [&](Column& column) {
    bytes.remove_prefix(std::min(unused_column_bytes, bytes.size()));
    return codec::read(bytes, column.origins_given) && codec::read(bytes, column.order);
  });
}

RowShape RowShape::of_cells(std::span<const std::string> names) {
  const std::vector<std::string_view> views(names.begin(), names.end());
  return *of(types::record_of(views, std::vector<const Type*>(names.size(), types::basic(TypeKind::any))));
}

int RowShape::find(std::string_view name) const {
  for (std::size_t i = 0; i < columns_.size(); ++i)
    if (columns_[i].name == name) return static_cast<int>(i);
  return -1;
}

namespace {

vm::Slot moment_of_cell(vm::Heap& heap, const Cell& cell) {
  using enum vm::CellForm::Kind;
  const std::string zone = std::isnan(cell.real) ? "" : data::iso_offset(static_cast<std::int64_t>(cell.real));
  const vm::CellForm form{data::is_time(types::by_id(cell.moment_type)) ? time : date, !zone.empty()};
  return vm::FlatCell{form, static_cast<vm::Slot>(cell.integer), {}, zone}.make_value(heap);
}

vm::Slot plain_cell(vm::Heap& heap, const Cell& cell) {
  switch (cell.state) {
    case Cell::State::absent:
    case Cell::State::none: break;
    case Cell::State::integer:
    case Cell::State::boolean: return static_cast<vm::Slot>(cell.integer);
    case Cell::State::real: return vm::slot_of_float(cell.real);
    case Cell::State::text: return vm::make_string(heap, cell.text);
    case Cell::State::moment: return moment_of_cell(heap, cell);
  }
  return 0;
}

}  // namespace

TypeKind kind_of(const Cell& cell) {
  switch (cell.state) {
    case Cell::State::absent:
    case Cell::State::none: break;
    case Cell::State::integer: return TypeKind::int_;
    case Cell::State::boolean: return TypeKind::boolean;
    case Cell::State::real: return TypeKind::float_;
    case Cell::State::text: return TypeKind::string;
    case Cell::State::moment: return TypeKind::named;
  }
  return TypeKind::none;
}

vm::Slot boxed_cell(vm::Heap& heap, const Cell& cell) {
  const TypeKind kind = kind_of(cell);
  if (kind == TypeKind::none) return 0;
  const bool is_usual = cell.format < cell_with_origin && !data::keeps_text(cell.format);
  if (is_usual && kind == TypeKind::string && vm::ShortText::fits(cell.text.size()))
    return vm::make_short_cell(heap, vm::ShortText::of(cell.text), cell.format);
  const vm::Slot value = plain_cell(heap, cell);
  if (kind == TypeKind::named) [[unlikely]]
    return vm::make_cell(heap, types::by_id(cell.moment_type), value, cell.format, cell.text);
  if (is_usual && kind != TypeKind::string) {
    auto* const box = static_cast<vm::Box*>(vm::allocate(heap, sizeof(vm::Box)));
    *box = {{vm::header_of(vm::ObjectKind::box, 0, cell.format)}, types::basic(kind)->id, value};
    return vm::slot_of(box);
  }
  if (cell.format & cell_with_origin) [[unlikely]]
    return vm::make_cell_with_origin(heap, value, static_cast<data::CellFormat>(cell.format & ~cell_with_origin), *cell.origin);
  return cell.format ? vm::make_cell(heap, types::basic(kind), value, cell.format, cell.text) : boxed(heap, kind, value);
}

vm::Slot cell_value(vm::Heap& heap, const Column& column, const Cell& cell) {
  if (column.kind != Column::Kind::moment || cell.state == Cell::State::moment) return plain_cell(heap, cell);
  return vm::build(heap, column.type, *data::read_moment(column.type, cell.text, column.order));
}

namespace {

bool accepts_moment(const Column& column, std::string_view text) {
  if (data::iso_moment_of(column.type, text)) return true;
  const auto spelt = data::SpeltMoment::of(text);
  if (!spelt) return false;
  if (column.order == data::DayOrder::unknown) {
    data::DayOrderVote vote;
    vote.add(*spelt);
    column.order = vote.order();
  }
  return spelt->as(column.type, column.order).has_value();
}

// A day or a time of JSON stays a text until the row is made.
vm::Slot moment_cell(vm::Heap& heap, const Column& column, const Cell& cell) {
  if (cell.state == Cell::State::moment && column.optional) return boxed_cell(heap, cell);
  if (cell.state < Cell::State::text) return 0;
  const vm::Slot made = cell_value(heap, column, cell);
  return column.optional ? vm::make_box(heap, column.type->id, made, true) : made;
}

}  // namespace

vm::Slot RowShape::make(vm::Heap& heap, std::span<const Cell> cells) const {
  vm::Root row(heap, vm::make_record(heap, type_, 0));
  for (std::uint32_t i = 0; i < columns_.size(); ++i) {
    const bool is_boxed = columns_[i].kind == Column::Kind::any || columns_[i].optional;
    const vm::Slot value = columns_[i].kind == Column::Kind::moment ? moment_cell(heap, columns_[i], cells[i])
                           : is_boxed                               ? boxed_cell(heap, cells[i])
                                                                    : plain_cell(heap, cells[i]);
    vm::field_slot(row.get(), i) = value;
  }
  return row.get();
}

bool accept(const Column& column, Cell& cell) {
  using State = Cell::State;
  if (cell.state == State::absent || cell.state == State::none) return column.optional || column.kind == Column::Kind::any;
  switch (column.kind) {
    case Column::Kind::any: return true;
    case Column::Kind::integer: return cell.state == State::integer;
    case Column::Kind::text: return cell.state == State::text;
    case Column::Kind::boolean: return cell.state == State::boolean;
    case Column::Kind::moment: return cell.state == State::moment || (cell.state == State::text && accepts_moment(column, cell.text));
    case Column::Kind::real:
      if (cell.state == State::integer) {
        cell.real = static_cast<double>(cell.integer);
        cell.state = State::real;
      }
      return cell.state == State::real;
  }
  return false;
}

std::string misfit(const Column& column, const Cell& cell) {
  std::string found;
  switch (cell.state) {
    case Cell::State::absent: found = "nothing"; break;
    case Cell::State::none: found = "None"; break;
    case Cell::State::integer: found = std::to_string(cell.integer); break;
    case Cell::State::boolean: found = cell.integer ? "True" : "False"; break;
    case Cell::State::real: found = data::show(types::basic(TypeKind::float_), data::Datum::of_float(cell.real)); break;
    case Cell::State::moment:
    case Cell::State::text: found = data::show(types::basic(TypeKind::string), data::Datum::of_text(cell.text.substr(0, 60))); break;
  }
  return "column `" + std::string(column.name) + "`: expected " + types::show(column.type) + (column.optional ? "?" : "") + ", found " + found +
         (cell.state == Cell::State::text ? cell_advice(column, cell.text) : "");
}

std::string cell_advice(const Column& column, std::string_view text) {
  if (data::may_mark_missing(text))
    return "; with the type " + types::show(column.type) + "?, `missing: [" + data::show(types::basic(TypeKind::string), data::Datum::of_text(text)) + "]` reads it as None";
  if (column.kind == Column::Kind::moment) return data::moment_advice(column.type, text, column.order);
  data::CellNumber number;
  if (column.kind <= Column::Kind::real && column.cells.of == data::KindOfColumn::Of::doubtful && column.cells.doubt == data::Doubt::decimal)
    return "; the column does not show its decimal mark: add `decimal: \".\"` or `decimal: \",\"`";
  if (column.kind > Column::Kind::real || data::read_number(text, number)) return {};
  if (data::read_formatted(text, '.', number)) return "; `formatted: True` reads it as a number";
  return data::read_formatted(text, ',', number) ? "; `formatted: True, decimal: \",\"` reads it as a number" : "";
}

}  // namespace m31::words
