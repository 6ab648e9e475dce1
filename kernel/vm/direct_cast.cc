#include "kernel/vm/direct_cast.h"

#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {

namespace {

bool cast_items(Heap& heap, Held list, const types::Type* item, Slot& made, unsigned levels_left) {
  const Root from(heap, list.value);
  Root to(heap, make_list(heap, item->is_ref, list_count(from.get())));
  for (std::size_t i = 0; i < list_count(from.get()); ++i) {
    if (!cast_directly(heap, {list.type->args[0], list_at(from.get(), i)}, item, made, levels_left)) return false;
    list_append(heap, to, made);
  }
  made = to.get();
  return true;
}

// The keys keep their type, and so their hashes.
bool cast_values(Heap& heap, Held map, const types::Type* value, Slot& made, unsigned levels_left) {
  const Root from(heap, map.value);
  Root to(heap, make_map(heap, map.type->args[0]->is_ref, value->is_ref, from.as<Map>()->live));
  for (std::size_t i = 0; i < from.as<Map>()->used; ++i) {
    if (entries_of(from.get())[i].hash == 0) continue;
    if (!cast_directly(heap, {map.type->args[1], entries_of(from.get())[i].value}, value, made, levels_left))
      return false;
    const MapEntry entry = entries_of(from.get())[i];
    if (map.type->args[0]->is_ref) share(entry.key);
    map_append(heap, to, {entry.hash, entry.key, made});
  }
  made = to.get();
  return true;
}

// Returns a Map[Any, Any]. The keys are hashed again, because a string in an Any may hash as a number.
Slot with_boxed_entries(Heap& heap, Held map) {
  const Root from(heap, map.value);
  Root to(heap, make_map(heap, true, true, from.as<Map>()->live));
  for (std::size_t i = 0; i < from.as<Map>()->used; ++i) {
    note_cancellable_work(2 * sizeof(Box));
    if (entries_of(from.get())[i].hash == 0) continue;
    const Root key(heap, boxed_part(heap, map.type->args[0], entries_of(from.get())[i].key));
    const Slot value = boxed_part(heap, map.type->args[1], entries_of(from.get())[i].value);
    share(key.get());
    share(value);
    map_set(heap, to, types::basic(types::TypeKind::any), key.get(), value);
  }
  return to.get();
}

bool cast_entries(Heap& heap, Held map, const types::Type* record, Slot& made, unsigned levels_left) {
  const auto names = types::field_names(record);
  const Root from(heap, map.value), to(heap, make_record(heap, record, 0));
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    const types::Type* const field = field_types(record, 0)[i];
    const MapEntry* const entry = map_find_text(from.get(), names[i]);
    if (!entry && field->kind != types::TypeKind::union_) return false;
    if (!cast_directly(heap, entry ? Held{map.type->args[1], entry->value} : held(0), field, made, levels_left))
      return false;
    field_slot(to.get(), i) = made;
  }
  made = to.get();
  return true;
}

}  // namespace

bool cast_directly(Heap& heap, Held from, const types::Type* to, Slot& made, unsigned levels_left) {
  using types::TypeKind;
  note_cancellable_work(sizeof(Box));
  const Held x = held(from.type, from.value);
  if (is_boxed(to)) {
    if (to->kind == TypeKind::union_ && !types::is_subset(x.type, to)) return false;
    share(made = boxed_part(heap, from.type, from.value));
    return true;
  }
  if (x.type == to || (x.type->kind == TypeKind::int_ && to->kind == TypeKind::float_)) {
    made = x.type == to ? x.value : slot_of_float(static_cast<double>(static_cast<std::int64_t>(x.value)));
    if (to->is_ref) share(made);
    return true;
  }
  if (levels_left == 0) return false;
  if (x.type->kind == TypeKind::list && to->kind == TypeKind::list)
    return cast_items(heap, x, to->args[0], made, levels_left - 1);
  if (x.type->kind == TypeKind::map && to->kind == TypeKind::map && x.type->args[0] == to->args[0])
    return cast_values(heap, x, to->args[1], made, levels_left - 1);
  if (x.type->kind == TypeKind::map && to->kind == TypeKind::map && to->args[0]->kind == TypeKind::any &&
      to->args[1]->kind == TypeKind::any) {
    made = with_boxed_entries(heap, x);
    return true;
  }
  const bool is_own_record =
      to->kind == TypeKind::record || (to->kind == TypeKind::named && !to->decl->is_sum && to->decl->module.empty());
  return is_own_record && x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string &&
         cast_entries(heap, x, to, made, levels_left - 1);
}

}  // namespace m31::vm
