#include "kernel/vm/excerpts.h"

#include <algorithm>
#include <optional>

#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

// Returns what an Any holds, except that a Set is replaced by the Map of its members.
Held collection_in(Slot boxed) {
  const Held x = held(boxed);
  return types::is_set(x.type) ? Held{field_types(x.type, 0)[0], field_slot(x.value, 0)} : x;
}

// Returns whether a cast to this list or Map at most puts the items into boxes, so that it cannot fail.
bool only_boxes_items(const Type* from, const Type* to) {
  if (to->args.back()->kind != TypeKind::any) return false;
  if (to->kind == TypeKind::list) return from->kind == TypeKind::list || types::is_set(from);
  return from->kind == TypeKind::map && (from->args[0] == to->args[0] || to->args[0]->kind == TypeKind::any);
}

std::size_t collection_length(Held x) {
  return x.type->kind == TypeKind::list ? list_count(x.value) : as<Map>(x.value)->live;
}

// Replaces the first argument by an Any that holds a value of the type `to`. Returns false if it has raised an error.
bool cast_in_box(NativeCall& call, const Type* to) {
  Slot value = 0;
  if (!op_cast(call.fibril, to, call.args, &value)) return false;
  call.args[0] = boxed_part(call.heap, to, value);
  return true;
}

NativeStatus done_with_shared(NativeCall& call, Slot value) {
  if (value && !object(value)->shared()) share(value);
  return done(call, value);
}

// Returns a List[Any] with the items [begin, end) of the list or Set in the first argument.
Slot boxed_items_between(NativeCall& call, std::size_t begin, std::size_t end) {
  Root list(call.heap, make_list(call.heap, true, end - begin));
  for (std::size_t i = begin; i < end; ++i) {
    note_cancellable_work(sizeof(Box));
    const Held x = collection_in(call.args[0]);  // It may have moved.
    const bool is_list = x.type->kind == TypeKind::list;
    if (!is_list && !entries_of(x.value)[i].hash) continue;
    const Slot item =
        boxed_part(call.heap, x.type->args[0], is_list ? list_at(x.value, i) : entries_of(x.value)[i].key);
    share(item);
    list_append(call.heap, list, item);
  }
  return list.get();
}

// Returns an Any with the positions [begin, end) of the collection in the first argument. Removed entries count too.
Slot excerpt_between(NativeCall& call, std::size_t begin, std::size_t end) {
  static const Type* const list_of_any = types::list_of(types::basic(TypeKind::any));
  const Type* const type = held(call.args[0]).type;
  if (type->kind != TypeKind::map) return boxed_part(call.heap, list_of_any, boxed_items_between(call, begin, end));
  Root map(call.heap, make_map(call.heap, type->args[0]->is_ref, type->args[1]->is_ref, end - begin));
  for (std::size_t i = begin; i < end; ++i) {
    note_cancellable_work(sizeof(MapEntry));
    const MapEntry entry = entries_of(held(call.args[0]).value)[i];
    if (!entry.hash) continue;
    if (type->args[0]->is_ref) share(entry.key);
    if (type->args[1]->is_ref) share(entry.value);
    map_append(call.heap, map, entry);
  }
  return boxed_part(call.heap, type, map.get());
}

NativeStatus excerpt_of_end(NativeCall& call, bool is_tail) {
  const Held x = collection_in(call.args[0]);
  // An empty result takes its columns from the first row. A negative n becomes too large for any excerpt.
  is_tail &= call.args[1] != 0;
  const std::size_t wanted = std::max<std::size_t>(call.args[1], 1);
  if (x.type->kind == TypeKind::string && wanted < text_of(x.value).size() / 8) {
    const std::size_t bytes = 4 * (wanted + 1);  // The additional character may be cut.
    const Slot part = slice_string(call.heap, x.value, is_tail ? text_of(x.value).size() - bytes : 0, bytes);
    return done(call, boxed_part(call.heap, x.type, part));
  }
  const bool is_map = x.type->kind == TypeKind::map;
  const bool is_converted = is_map || (x.type->kind == TypeKind::list && x.type->args[0]->kind != TypeKind::any);
  if (!is_converted || wanted >= collection_length(x)) return done_with_shared(call, call.args[0]);
  const std::size_t end = is_map ? as<Map>(x.value)->used : list_count(x.value);
  std::size_t length = wanted;
  for (std::size_t i = 0; is_map && i < length && length < end; ++i) {
    note_cancellable_work(sizeof(MapEntry));
    if (!entries_of(x.value)[is_tail ? end - 1 - i : i].hash) ++length;
  }
  return done(call, is_tail ? excerpt_between(call, end - length, end) : excerpt_between(call, 0, length));
}

// Returns the only entry that the key can find once the map's keys have its type, or null if it cannot find any.
// Returns nothing if only the cast can decide that.
std::optional<const MapEntry*> candidate_entry(Held map, Held key) {
  const Type* const own = map.type->args[0];
  const Held plain = held(key.type, key.value);
  if (own == key.type || own == plain.type) {
    const Slot wanted = own == key.type ? key.value : plain.value;
    const MapEntry* const entry = map_find_hashed(map.value, own, hash_value(own, wanted), wanted);
    if (!entry && own->kind == TypeKind::any && wanted && find_in_other_form(map.value, wanted)) return std::nullopt;
    return entry;
  }
  if (own->kind == TypeKind::int_)
    return map_find_across(map.value, own, hash_value(key.type, key.value), key.type, key.value);
  if (own->kind != TypeKind::string || plain.type->kind == TypeKind::boolean) return std::nullopt;
  CellText room;
  const bool has_text = cell_format(key.value) || data::is_moment(plain.type);
  return has_text ? map_find_text(map.value, text_of_cell(key.value, room)) : nullptr;
}

// A Set is searched as a list, with `==`. That agrees with its index for members of these types, and does not warn.
bool is_found_by_index(const Type* set, Held key) {
  const Type* const member = set->args[0];
  return member == held(key.type, key.value).type &&
         (member->kind == TypeKind::int_ || member->kind == TypeKind::string);
}

// A result that is larger than the length is out of range, at either end.
std::size_t position_from_start(Slot index, std::size_t length) {
  return static_cast<std::int64_t>(index) < 0 ? index + length : index;
}

}  // namespace

NativeStatus excerpt_head(NativeCall& call) { return excerpt_of_end(call, false); }
NativeStatus excerpt_tail(NativeCall& call) { return excerpt_of_end(call, true); }

NativeStatus excerpt_check(NativeCall& call) {
  const Type* const to = call.types[1]->args[0];
  if (!only_boxes_items(held(call.args[0]).type, to) && !cast_in_box(call, to)) return NativeStatus::raised;
  return done_with_shared(call, call.args[0]);
}

NativeStatus excerpt_length(NativeCall& call) {
  const Type* const to = call.types[1]->args[0];
  if (!only_boxes_items(held(call.args[0]).type, to) && !cast_in_box(call, to)) return NativeStatus::raised;
  return done(call, collection_length(collection_in(call.args[0])));
}

NativeStatus excerpt_entry(NativeCall& call) {
  const Held x = held(call.args[0]), key{call.types[1], call.args[1]};
  if (x.type == call.result_type) return done_with_shared(call, x.value);
  const bool has_index = x.type->kind == TypeKind::map || (types::is_set(x.type) && is_found_by_index(x.type, key));
  if (has_index && only_boxes_items(x.type, call.result_type)) {
    const Held map = collection_in(call.args[0]);
    if (const auto entry = candidate_entry(map, key)) {
      const auto at = static_cast<std::size_t>(*entry ? *entry - entries_of(map.value).data() : 0);
      call.args[0] = excerpt_between(call, at, *entry ? at + 1 : at);
    }
  }
  Slot value = 0;
  return op_cast(call.fibril, call.result_type, call.args, &value) ? done_with_shared(call, value)
                                                                   : NativeStatus::raised;
}

NativeStatus excerpt_item(NativeCall& call) {
  if (held(call.args[0]).type->kind != TypeKind::list && !cast_in_box(call, call.result_type))
    return NativeStatus::raised;
  const std::size_t length = list_count(held(call.args[0]).value), at = position_from_start(call.args[1], length);
  return done(call, boxed_items_between(call, at, at < length ? at + 1 : at));
}

NativeStatus excerpt_slice(NativeCall& call) {
  const Held x = held(call.args[0]);
  const std::size_t length = x.type->kind == TypeKind::list && x.type != call.result_type ? list_count(x.value) : 0;
  const std::size_t begin = position_from_start(call.args[1], length);
  const std::size_t end = call.arg_count > 2 ? position_from_start(call.args[2], length) : length;
  return done(call, boxed_items_between(call, begin, begin <= end && end <= length ? end : begin));
}

}  // namespace m31::vm
