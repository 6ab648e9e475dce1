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
#include "kernel/vm/value_ops.h"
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
  if (!rows) call.raise(ErrorKind::type_error, "this stream is not one of rows");
  return rows;
}

// ----------------------------------------------------------------------------------------------- sums
enum SumSlots : std::uint32_t { stream_slot, sums_slot, sum_slot_count };

bool is_number(TypeKind kind) { return kind == TypeKind::int_ || kind == TypeKind::float_; }

// sums[key] += value, on Anys that do not move meanwhile: on the stack, or in a heap in which nothing is made here before they are read.
NativeStatus add(NativeCall& call, const Cell* key_cell, Slot key, const Cell* value_cell, Slot value) {
  if (vm::is_missing_cell(value)) [[unlikely]] {             // its key is there all the same
    static constexpr Cell zero{.state = Cell::State::integer};
    const CellOnStack nothing(zero);
    return add(call, key_cell, key, &zero, nothing.slot());
  }
  const Slot map = state_slot(call, sums_slot);
  vm::MapEntry* const entry = vm::map_find(map, any(), key);
  if (entry && !value) return NativeStatus::done;
  const Held b = held(value);
  const bool is_first = !entry || !entry->value;
  if (b.type->kind == TypeKind::string && (is_first || vm::cell_format(value))) return call.raise(ErrorKind::type_error, vm::refused_in_sum(value));
  if (is_first) {
    vm::Root new_key(call.heap, key_cell ? 0 : key), new_value(call.heap, value_cell ? 0 : value);
    if (key_cell) new_key.set(boxed_cell(call.heap, *key_cell));
    if (value_cell) new_value.set(boxed_cell(call.heap, *value_cell));
    // A box of its own: it is added to in place.
    if (new_value.get()) {
      const Held first = held(new_value.get());
      if (first.type->is_ref) vm::share(first.value);
      new_value.set(vm::make_box(call.heap, first.type->id, first.value, first.type->is_ref));
    }
    if (new_key.get()) vm::share(new_key.get());
    vm::Root sums(call.heap, state_slot(call, sums_slot));
    vm::map_set(call.heap, sums, any(), new_key.get(), new_value.get());
    state_slot(call, sums_slot) = sums.get();
    return NativeStatus::done;
  }
  const Held a = held(entry->value);
  auto* const sum = vm::as<vm::Box>(entry->value);
  if (a.type->kind == TypeKind::int_ && b.type->kind == TypeKind::int_) {
    std::int64_t total = 0;
    if (__builtin_add_overflow(static_cast<std::int64_t>(a.value), static_cast<std::int64_t>(b.value), &total)) {
      vm::raise_overflow(call.fibril, "+", a.value, b.value);
      return NativeStatus::raised;
    }
    sum->value = static_cast<Slot>(total);
    return NativeStatus::done;
  }
  if (is_number(a.type->kind) && is_number(b.type->kind)) {
    const auto real = [](Held x) { return x.type->kind == TypeKind::float_ ? vm::float_of(x.value) : static_cast<double>(static_cast<std::int64_t>(x.value)); };
    sum->value = vm::slot_of_float(real(a) + real(b));
    sum->type_id = types::basic(TypeKind::float_)->id;
    return NativeStatus::done;
  }
  return call.raise(ErrorKind::type_error, fmt::format("{} + {}: there is no such operation{}", types::show(a.type), types::show(b.type), vm::about_text(value)));
}

// args: the rows, the names of key and value.
NativeStatus sums(NativeCall& call) {
  if (!resumed(call)) {
    suspend_with(call, sum_slot_count, 2);
    const Slot map = vm::make_map(call.heap, true, true, 0);
    state_slot(call, sums_slot) = map;
  }
  RowStream* const rows = rows_of(call, state_slot(call, stream_slot));
  if (!rows) return NativeStatus::raised;
  const std::string key(vm::text_of(call.args[1])), value(vm::text_of(call.args[2]));
  const std::string both[] = {key, value};
  const std::span<const std::string> wanted(both, key == value ? 1 : 2);
  for (;;) {
    RowStream::Row row;
    if (const NativeStatus status = rows->next_row(call, wanted, row); status != NativeStatus::done) return status;
    switch (row) {
      case RowStream::Row::end: return done(call, state_slot(call, sums_slot));
      case RowStream::Row::cells: {
        const Cell& k = rows->cells().front();
        const Cell& v = rows->cells().back();
        const CellOnStack key_here(k), value_here(v);
        if (const NativeStatus status = add(call, &k, key_here.slot(), &v, value_here.slot()); status != NativeStatus::done) return status;
        break;
      }
      case RowStream::Row::whole: {
        const Held k = field_of(held(*call.result), key), v = field_of(held(*call.result), value);
        if (!k.type) return vm::refuse_field(call, held(*call.result), key);
        if (!v.type) return vm::refuse_field(call, held(*call.result), value);
        if (const NativeStatus status = add(call, nullptr, k.value, nullptr, v.value); status != NativeStatus::done) return status;
        break;
      }
    }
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
    if (const NativeStatus status = rows->next_row(call, wanted, row); status != NativeStatus::done) return status;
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
NativeStatus are_rows(NativeCall& call) { return done(call, native_object<RowStream>(call.args[0]) != nullptr); }

constexpr vm::NativeEntry row_entries[] = {
    {"rows.areRows", are_rows}, {"rows.sums", sums}, {"rows.count", count_like}, {"rows.isLike", row_is_like}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable row_natives;
const NativeTable row_natives = words::row_entries;
}  // namespace m31::vm
