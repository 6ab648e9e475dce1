// The native functions that let a program test cells which may be missing.
#include <algorithm>

#include "kernel/data/rows.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/list_index.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

using types::TypeKind;

// `wanted` must be a root if its type is a reference. May collect.
bool list_has(NativeCall& call, const types::Type* type, const Slot& wanted) {
  if (const auto known = look_up_in_list(call.heap, call.types[0], call.args[0], type, wanted)) return *known;
  const types::Type* const item = call.types[0]->args[0];
  return std::any_of(items_of(call.args[0]), items_of(call.args[0]) + list_count(call.args[0]), [&](Slot each) {
    note_cancellable_work(2 * sizeof(Slot));
    return type == item ? equal(item, each, wanted) : equal(item, each, type, wanted);
  });
}

bool range_has(Slot range, std::int64_t number) {
  return number >= static_cast<std::int64_t>(field_slot(range, 0)) &&
         number < static_cast<std::int64_t>(field_slot(range, 1));
}

// The cell does not have the type of the items, so only `==` can find it.
NativeStatus has_equal_item(NativeCall& call, const types::Type* item) {
  const types::Type* const any = call.types[1];
  if (call.types[0]->kind == TypeKind::map)
    return done(call, map_find_across(call.args[0], item, hash_value(any, call.args[1]), any, call.args[1]) != nullptr);
  const bool is_found = list_has(call, any, call.args[1]);
  if (!is_found && list_count(call.args[0]) > 0 &&
      !check_unequal(call.fibril, unboxed(any, call.args[1]), unboxed(item, list_at(call.args[0], 0))))
    return NativeStatus::raised;
  return done(call, is_found);
}

// args: a List, Map or Range whose items have a known type, and an Any. A cell that is missing is in none of them,
// unless it can be converted to that type.
NativeStatus contains_cell(NativeCall& call) {
  const TypeKind kind = call.types[0]->kind;
  const types::Type* const item = kind == TypeKind::range ? types::basic(TypeKind::int_) : call.types[0]->args[0];
  if (!call.args[1] ? !is_boxed(item) && item->kind != TypeKind::none : is_missing_cell(call.args[1]) && !item->is_ref)
    return done(call, 0);
  Slot scalar = 0;
  Slot& wanted = item->is_ref ? call.args[1] : scalar;
  if (!op_cast(call.fibril, item, call.args + 1, &wanted)) {
    if (kind == TypeKind::range || is_doubtful(call.args[1]) ||
        !is_error_kind(call.fibril.error, ErrorKind::type_error))
      return NativeStatus::raised;
    call.fibril.error = 0;
    return has_equal_item(call, item);
  }
  if (kind == TypeKind::range) return done(call, range_has(call.args[0], static_cast<std::int64_t>(wanted)));
  return done(call,
              kind == TypeKind::map ? map_find(call.args[0], item, wanted) != nullptr : list_has(call, item, wanted));
}

// The arguments of the others are Anys.
NativeStatus is_missing_value(NativeCall& call) {
  return done(call, is_null_or_empty({held(call.args[0]), call.args[0]}));
}

NativeStatus has_missing_cell(NativeCall& call) {
  const Held row = held(call.args[0]);
  const auto is_missing = [](const types::Type* type, Slot cell) {
    note_cancellable_work(sizeof(Box));
    return is_null_or_empty(unboxed(type, cell));
  };
  if (row.type->kind == TypeKind::map)
    return done(call, std::ranges::any_of(entries_of(row.value), [&](const MapEntry& entry) {
                  return entry.hash && is_missing(row.type->args[1], entry.value);
                }));
  if (!data::has_cells(row.type)) return is_missing_value(call);
  const auto fields = field_types(row.type, 0);
  for (std::uint32_t i = 0; i < fields.size(); ++i)
    if (is_missing(fields[i], field_slot(row.value, i))) return done(call, 1);
  return done(call, 0);
}

// It may return false for rows that have the same columns.
NativeStatus has_same_columns(NativeCall& call) {
  const Held row = held(call.args[0]), other = held(call.args[1]);
  if (row.type != other.type || row.type->kind != TypeKind::map) return done(call, row.type == other.type);
  const auto is_same_key = [&](const MapEntry& a, const MapEntry& b) {
    note_cancellable_work(sizeof(Box));
    return a.hash && a.hash == b.hash && equal(row.type->args[0], a.key, b.key);
  };
  return done(call, std::ranges::equal(entries_of(row.value), entries_of(other.value), is_same_key));
}

constexpr NativeEntry gap_entries[] = {{"any.isMissing", is_missing_value},
                                       {"any.hasMissing", has_missing_cell},
                                       {"any.hasSameColumns", has_same_columns},
                                       {"contains.cell", contains_cell}};

}  // namespace

extern const NativeTable gap_natives;
const NativeTable gap_natives = gap_entries;

}  // namespace m31::vm
