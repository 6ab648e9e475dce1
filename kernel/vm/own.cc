// Copies made because a value is about to change in one of its places only: shallow, children marked shared.
#include <algorithm>

#include "kernel/vm/frozen.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/work.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {
namespace {

constexpr std::size_t copied_at_once = std::size_t{4} << 20;

thread_local std::uint64_t copied_bytes = 0;

// A copy of an object's own bytes. Part of the header that says where it lives is the copy's own.
Slot clone(Heap& heap, Slot slot) {
  if (!slot) return 0;
  Root keep(heap, slot);
  std::size_t bytes = size_bytes(object(slot));
  copied_bytes += bytes;
  note_work(2 * bytes);                // written, and what it names was marked
  Object* copy = allocate(heap, bytes);
  const auto* const from = reinterpret_cast<const char*>(object(keep.get()));
  for (std::size_t at = 0; at < bytes; at += copied_at_once) {
    if (at > 0) cancellation_point();
    std::memcpy(reinterpret_cast<char*>(copy) + at, from + at, std::min(copied_at_once, bytes - at));
    copy->header &= ~(flag_shared | flags_frozen);
  }
  if (bytes > large_bytes) copy->header |= flag_large;
  return slot_of(copy);
}

}  // namespace

std::uint64_t bytes_copied_before_changes() { return copied_bytes; }

Slot own(Heap& heap, Slot container) {
  if (!object(container)->shared()) return container;
  if (is_packed_list(container)) {
    const Root packed(heap, container);
    return rows_of(container).make_list(heap);
  }
  note_copy_before_change(heap, container);
  if (!is_frozen(object(container)->header)) share_items(container);
  switch (object(container)->kind()) {
    case ObjectKind::list: {
      Slot items_now = as<List>(container)->items;
      const bool was_viewed = items_now && object(items_now)->shared();
      Root copy(heap, clone(heap, container));
      Slot items = clone(heap, copy.as<List>()->items);   // the copy's items slot is a root of the walk
      List* const list = copy.as<List>();
      list->items = items;
      if (was_viewed) {
        std::fill(as<Array>(items)->slots, list->slots(), 0);
        std::fill_n(list->slots() + list->count, list->room(), 0);
      }
      return copy.get();
    }
    case ObjectKind::map: {
      // The entries are walked by way of their map: never may two maps have the same ones while something is allocated.
      Root from(heap, container);
      Root copy(heap, clone(heap, container));
      copy.as<Map>()->entries = copy.as<Map>()->index = 0;
      copy.as<Map>()->used = 0;
      Slot entries = clone(heap, from.as<Map>()->entries);
      copy.as<Map>()->entries = entries;
      copy.as<Map>()->used = from.as<Map>()->used;
      Slot index = clone(heap, from.as<Map>()->index);
      copy.as<Map>()->index = index;
      return copy.get();
    }
    default: return clone(heap, container);
  }
}

}  // namespace m31::vm
