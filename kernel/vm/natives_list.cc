// Words on lists. What a word puts into its result out of its argument is marked shared; what is taken out of a var
// list for good is not.
#include <algorithm>

#include "kernel/base/cancel.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/native.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"

namespace m31::vm {
namespace {

bool has_refs(Slot list) { return object(list)->header & flag_ref_items; }

std::string at_text(std::int64_t at, std::size_t count) {
  return "index " + std::to_string(at) + " in a list of " + std::to_string(count) + (count == 1 ? " item" : " items");
}

NativeStatus append(NativeCall& call) {
  Root list(call.heap, own(call.heap, call.args[0]));
  list_append(call.heap, list, call.args[1]);
  call.args[0] = list.get();
  return done(call, 0);
}

// `marked`: they stand in both places from now on.
void copy_items(const Slot* from, std::size_t count, Slot* to, bool marked) {
  constexpr std::size_t at_once = cancellable_bytes / sizeof(Slot);
  for (std::size_t at = 0; at < count; at += at_once) {
    if (at > 0) cancellation_point();
    const std::size_t end = std::min(count, at + at_once);
    if (marked)
      for (std::size_t i = at; i < end; ++i) share(from[i]);
    std::copy(from + at, from + end, to + at);
  }
}

NativeStatus extend(NativeCall& call) {
  const std::size_t before = list_count(call.args[0]), more = list_count(call.args[1]);
  const bool refs = has_refs(call.args[0]), is_shared = object(call.args[0])->shared();
  if (is_shared) note_copy_before_change(call.heap, call.args[0]);
  if (is_shared || more > as<List>(call.args[0])->room()) {
    const Slot grown = make_list(call.heap, refs, is_shared ? before + more : std::max(before + more, before * 2));
    copy_items(items_of(call.args[0]), before, items_of(grown), refs && is_shared);
    as<List>(grown)->count = before;
    call.args[0] = grown;
  }
  copy_items(items_of(call.args[1]), more, items_of(call.args[0]) + before, refs);
  as<List>(call.args[0])->count = before + more;
  return done(call, 0);
}

// The items move to the middle of an array twice as long. REQUIRES: args[0] is unshared.
void make_room_in_front(NativeCall& call) {
  const std::size_t count = list_count(call.args[0]);
  const Slot grown = make_larger_array(call.heap, has_refs(call.args[0]), count);
  const std::size_t first = (as<Array>(grown)->high() - count) / 2;
  List* const list = as<List>(call.args[0]);
  copy_items(list->slots(), count, as<Array>(grown)->slots + first, false);
  list->items = grown;
  list->set_first(first);
}

void drop_front(List& list, std::size_t count) {
  std::fill_n(list.slots(), count, 0);
  list.set_first(list.high() + count);
  list.count -= count;
}

// Here and in remove_at the shorter side moves, so that both ends of a list are amortised constant.
NativeStatus insert(NativeCall& call) {
  std::size_t count = list_count(call.args[0]);
  auto at = static_cast<std::int64_t>(call.args[1]);
  if (at < 0) at += static_cast<std::int64_t>(count);
  if (at < 0 || at > static_cast<std::int64_t>(count))
    return call.raise(ErrorKind::index_error, at_text(static_cast<std::int64_t>(call.args[1]), count));
  if (static_cast<std::size_t>(at) < count / 2) {
    call.args[0] = own(call.heap, call.args[0]);
    if (object(call.args[0])->high() == 0) make_room_in_front(call);
    List* const list = as<List>(call.args[0]);
    list->set_first(list->high() - 1);
    ++list->count;
    *std::copy(list->slots() + 1, list->slots() + 1 + at, list->slots()) = call.args[2];
    return done(call, 0);
  }
  {
    Root list(call.heap, own(call.heap, call.args[0]));
    list_append(call.heap, list, call.args[2]);
    call.args[0] = list.get();
  }
  Slot* items = items_of(call.args[0]);
  std::rotate(items + at, items + count, items + count + 1);
  return done(call, 0);
}

NativeStatus remove_at(NativeCall& call, std::int64_t at) {
  std::size_t count = list_count(call.args[0]);
  std::int64_t i = at < 0 ? at + static_cast<std::int64_t>(count) : at;
  if (i < 0 || i >= static_cast<std::int64_t>(count)) return call.raise(ErrorKind::index_error, at_text(at, count));
  Slot owned = own(call.heap, call.args[0]);
  call.args[0] = owned;
  Slot* items = items_of(owned);
  Slot item = items[i];
  if (static_cast<std::size_t>(i) < count / 2) {
    std::copy_backward(items, items + i, items + i + 1);
    drop_front(*as<List>(owned), 1);
    return done(call, item);
  }
  std::copy(items + i + 1, items + count, items + i);
  items[count - 1] = 0;
  --as<List>(owned)->count;
  return done(call, item);
}

NativeStatus pop(NativeCall& call) {
  if (list_count(call.args[0]) == 0) return call.raise(ErrorKind::index_error, "pop from an empty list");
  return remove_at(call, -1);
}

NativeStatus remove(NativeCall& call) { return remove_at(call, static_cast<std::int64_t>(call.args[1])); }

// `xs = xs[n..]`, or with args[2] `xs = xs.drop(n)`, in place.
NativeStatus skip(NativeCall& call) {
  const std::size_t count = list_count(call.args[0]);
  if (call.args[2]) call.args[1] = static_cast<Slot>(std::clamp<std::int64_t>(static_cast<std::int64_t>(call.args[1]), 0, static_cast<std::int64_t>(count)));
  if (!object(call.args[0])->shared() && call.args[1] < count / 2) {
    drop_front(*as<List>(call.args[0]), call.args[1]);
    return done(call, 0);
  }
  call.args[2] = count;
  return op_list_slice(call.fibril, call.types[0], call.args, call.args) ? done(call, 0) : NativeStatus::raised;
}

NativeStatus clear(NativeCall& call) {
  call.args[0] = make_list(call.heap, has_refs(call.args[0]), 0);
  return done(call, 0);
}

NativeStatus count_items(NativeCall& call) { return done(call, list_count(call.args[0])); }

NativeStatus range_count(NativeCall& call) {
  auto from = static_cast<std::int64_t>(field_slot(call.args[0], 0)), to = static_cast<std::int64_t>(field_slot(call.args[0], 1));
  if (to <= from) return done(call, 0);
  std::int64_t length;
  if (__builtin_sub_overflow(to, from, &length)) return call.raise(ErrorKind::overflow, "the range's length does not fit in an Int");
  return done(call, static_cast<Slot>(length));
}

NativeStatus range_contains(NativeCall& call) {
  auto from = static_cast<std::int64_t>(field_slot(call.args[0], 0)), to = static_cast<std::int64_t>(field_slot(call.args[0], 1));
  auto x = static_cast<std::int64_t>(call.args[1]);
  return done(call, from <= x && x < to);
}

// A range is laid out as the pair of its ends.
NativeStatus range_ends(NativeCall& call) {
  share(call.args[0]);
  return done(call, call.args[0]);
}

constexpr NativeEntry list_entries[] = {
    {"range.ends", range_ends},
    {"list.append", append, 2, 1},
    {"list.extend", extend, 0, 1},
    {"list.insert", insert, 4, 1},
    {"list.pop", pop, 0, 1},
    {"list.remove", remove, 0, 1},
    {"list.skip", skip, 0, 1},
    {"list.clear", clear, 0, 1},
    {"count.list", count_items},
    {"count.range", range_count},
    {"contains.range", range_contains},
};

}  // namespace

extern const NativeTable list_natives;
const NativeTable list_natives(list_entries);

}  // namespace m31::vm
