// Words that read some fields of rows whose types are not known, straight from the text: sumBy(.key, .value) and count({field: value}) over a
// stream of csv, tsv or json. A row that is not usual (it lacks a field, or holds a list in one) is made as a value, and asked like any.
#include <fmt/format.h>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/dataflow/keyed/key_table.h"
#include "kernel/dataflow/sums/running_sum.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

const Type* any() { return types::basic(TypeKind::any); }

using vm::Held;
using vm::held;

// A field of a row; its type is null when there is none.
Held field_of(Held x, std::string_view name) {
  if (const int index = types::field_index(x.type, name); index >= 0) {
    const auto i = static_cast<std::uint32_t>(index);
    return {vm::field_types(x.type, 0)[i], vm::field_slot(x.value, i)};
  }
  if (x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string)
    if (const vm::MapEntry* entry = vm::map_find_text(x.value, name)) return {x.type->args[1], entry->value};
  return {nullptr, 0};
}

// A cell as an Any that lives on the stack: for looking at, not for keeping.
class CellOnStack {
 public:
  [[gnu::always_inline]] explicit CellOnStack(const Cell& cell) {
    const TypeKind kind = kind_of(cell);
    if (kind == TypeKind::none) return;
    const bool has_origin = cell.format & cell_with_origin, keeps_text = data::keeps_text(cell.format) || has_origin;
    text_.header = static_cast<std::uint64_t>(vm::ObjectKind::str_ext);
    text_.bytes = cell.text.data();
    text_.length_bytes = cell.text.size();
    box_[0] = static_cast<std::uint64_t>(vm::ObjectKind::box) | (keeps_text ? vm::flag_wide : 0) | static_cast<std::uint64_t>(cell.format & ~cell_with_origin) << 16;
    box_[1] = types::basic(kind)->id;
    box_[2] = kind == TypeKind::string ? vm::slot_of(&text_)
              : kind == TypeKind::float_ ? vm::slot_of_float(cell.real)
                                         : static_cast<Slot>(cell.integer);
    if (keeps_text) box_[3] = vm::slot_of(&text_);
    if (has_origin) [[unlikely]] {
      origin_ = text_;
      origin_.bytes = cell.origin->data();
      origin_.length_bytes = cell.origin->size();
      box_[3] = vm::slot_of(&origin_);
    }
    slot_ = reinterpret_cast<Slot>(box_);
  }
  CellOnStack(const CellOnStack&) = delete;
  Slot slot() const { return slot_; }

 private:
  vm::StrExt text_{}, origin_;
  Slot box_[4];                            // a vm::Box, and the text of a number that keeps it
  Slot slot_ = 0;
};

// Null: raised.
RowStream* rows_of(NativeCall& call, Slot stream) {
  auto* const rows = native_object<RowStream>(stream);
  if (rows) rows->mark_positions();
  else call.raise(ErrorKind::type_error, "this is not a stream of rows");
  return rows;
}

NativeStatus take_row(NativeCall& call, RowStream& rows, std::span<const std::string> wanted, RowStream::Row& row) {
  rows.use.is_at_item = false;
  rows.was_read_by_cells = true;
  const NativeStatus status = rows.next_row(call, wanted, row);
  if (status == NativeStatus::done) rows.use.note(row != RowStream::Row::end);
  return status;
}

// ----------------------------------------------------------------------------------------------- sums
enum SumArguments : std::uint8_t { rows_argument, places_argument, sums_argument, key_argument, value_argument, count_argument, due_argument };

// Returns the sum for a key, which is added if it is new. `key` is in the heap, or is `cell` on the stack. May collect.
Slot sum_for(NativeCall& call, const Cell* cell, Slot key) {
  KeyTable keys(call.heap, call.args[places_argument], call.types[places_argument]);
  std::optional<std::size_t> place = cell ? keys.find_cell(key) : std::nullopt;
  if (!place) {
    vm::Root kept(call.heap, cell ? boxed_cell(call.heap, *cell) : key);
    place = keys.number_of(vm::Heap::slot(&kept));
  }
  if (*place == vm::list_count(call.args[sums_argument])) {
    vm::Root sums(call.heap, call.args[sums_argument]);
    vm::list_append(call.heap, sums, RunningSum::make(call.heap));
  }
  const Slot sum = vm::list_at(call.args[sums_argument], *place);
  if (!vm::object(sum)->shared()) return sum;
  const Slot owned = vm::own(call.heap, sum);
  return vm::items_of(call.args[sums_argument])[*place] = owned;
}

// `value` is the box of `x`, which is no number, or does not go with the sum.
NativeStatus add_misfit(NativeCall& call, Slot sum, const Cell* cell, Slot value) {
  const Held x = held(value);
  const bool is_first = vm::as<RunningSum>(sum)->kind == RunningSum::Kind::nothing;
  if (x.type->kind == TypeKind::string && (is_first || vm::cell_format(value))) return call.raise(ErrorKind::type_error, vm::refused_in_sum(value));
  const vm::Root kept(call.heap, sum);
  if (const RunningSum& before = *kept.as<RunningSum>(); !is_first) {
    const Type* const type = before.other ? held(before.other).type : before.value().type;
    return call.raise(ErrorKind::type_error, fmt::format("{} + {}: there is no such operation{}", types::show(type), types::show(x.type), vm::about_text(value)));
  }
  if (cell) value = boxed_cell(call.heap, *cell);
  vm::share(value);
  kept.as<RunningSum>()->kind = RunningSum::Kind::other;
  kept.as<RunningSum>()->other = value;
  return NativeStatus::done;
}

// `value` is in the heap, or is `cell` on the stack.
NativeStatus add(NativeCall& call, Slot sum, const Cell* cell, Slot value) {
  if (!value) return NativeStatus::done;
  Held x = vm::is_missing_cell(value) ? Held{types::basic(TypeKind::int_), 0} : held(value);
  if (x.type->kind == TypeKind::string) [[unlikely]] x = vm::held_as_number(value);
  const auto before = static_cast<Slot>(vm::as<RunningSum>(sum)->whole);
  switch (RunningSum::add(call.heap, sum, x)) {
    case RunningSum::Added::yes: break;
    case RunningSum::Added::overflow: return vm::raise_overflow(call.fibril, "+", before, x.value), NativeStatus::raised;
    case RunningSum::Added::misfit: return add_misfit(call, sum, cell, value);
  }
  return NativeStatus::done;
}

NativeStatus add_whole_row(NativeCall& call, std::string_view key, std::string_view value) {
  const Held k = field_of(held(*call.result), key), v = field_of(held(*call.result), value);
  if (!k.type) return vm::refuse_field(call, held(*call.result), key);
  if (!v.type) return vm::refuse_field(call, held(*call.result), value);
  const vm::Root summand(call.heap, v.value);
  const Slot sum = sum_for(call, nullptr, k.value);
  return add(call, sum, nullptr, summand.get());
}

// args: the rows, the place of each key's sum (var), the sums (var), the names of key and value, the number of rows so far (var),
// and the number at which to stop. Returns whether it has stopped there.
NativeStatus sums(NativeCall& call) {
  RowStream* const rows = rows_of(call, call.args[rows_argument]);
  if (!rows) return NativeStatus::raised;
  call.args[sums_argument] = vm::own(call.heap, call.args[sums_argument]);
  const std::string key(vm::text_of(call.args[key_argument])), value(vm::text_of(call.args[value_argument]));
  const std::string both[] = {key, value};
  const std::span<const std::string> wanted(both, key == value ? 1 : 2);
  for (;;) {
    RowStream::Row row;
    NativeStatus status = take_row(call, *rows, wanted, row);
    if (status != NativeStatus::done) return status;
    if (row == RowStream::Row::end) return done(call, 0);
    if (row == RowStream::Row::whole) {
      status = add_whole_row(call, key, value);
    } else {
      const std::span<const Cell> cells = rows->cells();
      const CellOnStack key_here(cells.front()), value_here(cells.back());
      status = add(call, sum_for(call, &cells.front(), key_here.slot()), &cells.back(), value_here.slot());
    }
    if (status != NativeStatus::done) return status;
    if (++call.args[count_argument] >= call.args[due_argument]) return done(call, 1);
    if (call.fuel < 0) return NativeStatus::again;
  }
}

// ---------------------------------------------------------------------------------------------- likeness
std::span<const std::string_view> names_of(const Type* record) { return record->names; }

// The type of a value out of its boxes, and the value there.
Held plain(Held x) { return x.type->kind == TypeKind::any || x.type->kind == TypeKind::union_ ? held(x.value) : x; }

// A record within the example is one again: its type says how deep that goes.
bool is_like(vm::Fibril& fibril, Held row, Held example) {
  const auto names = names_of(example.type);
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    const Held field = field_of(row, names[i]);
    if (!field.type) return false;
    const Held wanted = plain({example.type->args[i], vm::field_slot(example.value, i)});
    if (wanted.type->kind == TypeKind::none && vm::is_boxed(field.type) && vm::counts_as_none(fibril, field.value)) continue;
    const bool like = wanted.type->kind == TypeKind::record ? is_like(fibril, plain(field), wanted)
                                                            : vm::equal(field.type, field.value, wanted.type, wanted.value);
    if (like) continue;
    vm::warn_if_never_equal(fibril, vm::unboxed(field.type, field.value), {wanted, 0});
    return false;
  }
  return true;
}

// As vm::equal would say of the cell in an Any.
bool is_equal(vm::Fibril& fibril, const Cell& cell, Held x) {
  const TypeKind kind = kind_of(cell);
  if (kind != plain(x).type->kind) {
    const CellOnStack boxed(cell);
    if (plain(x).type->kind == TypeKind::none) return vm::counts_as_none(fibril, boxed.slot());
    if (vm::equal(any(), boxed.slot(), x.type, x.value)) return true;
    vm::warn_if_never_equal(fibril, vm::unboxed(any(), boxed.slot()), vm::unboxed(x.type, x.value));
    return false;
  }
  x = plain(x);
  switch (kind) {
    case TypeKind::none: return true;
    case TypeKind::float_: return cell.real == vm::float_of(x.value);
    case TypeKind::string: return cell.text == vm::text_of(x.value);
    default: return static_cast<Slot>(cell.integer) == x.value;
  }
}

// args: a row, the fields that it should have.
NativeStatus row_is_like(NativeCall& call) { return done(call, is_like(call.fibril, held(call.args[0]), held(call.args[1]))); }

// args: the rows, the fields.
NativeStatus count_like(NativeCall& call) {
  enum : std::uint32_t { stream, number, slot_count };
  if (!resumed(call)) suspend_with(call, slot_count, 1);
  RowStream* const rows = rows_of(call, state_slot(call, stream));
  if (!rows) return NativeStatus::raised;
  const auto names = names_of(held(call.args[1]).type);
  const std::vector<std::string> wanted(names.begin(), names.end());
  for (;;) {
    RowStream::Row row;
    if (const NativeStatus status = take_row(call, *rows, wanted, row); status != NativeStatus::done) return status;
    const Held example = held(call.args[1]);
    bool like = true;
    switch (row) {
      case RowStream::Row::end: return done(call, state_slot(call, number));
      case RowStream::Row::cells:
        for (std::uint32_t i = 0; i < wanted.size() && like; ++i)
          like = is_equal(call.fibril, rows->cells()[i], {example.type->args[i], vm::field_slot(example.value, i)});
        break;
      case RowStream::Row::whole: like = is_like(call.fibril, held(*call.result), example); break;
    }
    state_slot(call, number) += like;
    if (call.fuel < 0) return NativeStatus::again;
  }
}

// Whether a stream is one of rows as this file reads them; others are gone through item by item.
NativeStatus are_rows(NativeCall& call) {
  auto* const rows = native_object<RowStream>(call.args[0]);
  if (rows) rows->begin_use(call.fibril);
  return done(call, rows != nullptr);
}

constexpr vm::NativeEntry row_entries[] = {
    {"rows.areRows", are_rows}, {"rows.sums", sums, 0, 0b100110}, {"rows.count", count_like}, {"rows.isLike", row_is_like}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable row_natives;
const NativeTable row_natives = words::row_entries;
}  // namespace m31::vm
