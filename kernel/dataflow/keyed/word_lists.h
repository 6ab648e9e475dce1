// A List[Int] inside a record, used as memory by a native function.
#pragma once

#include <algorithm>
#include <span>
#include <utility>

#include "kernel/vm/layout.h"

namespace m31::dataflow {

// Makes a record and all its parts safe to change in place. REQUIRES: `record` is a root. May collect.
inline void own_with_fields(vm::Heap& heap, vm::Slot& record, std::uint32_t first, std::uint32_t end) {
  if (vm::object(record)->shared()) [[unlikely]]
    record = vm::own(heap, record);
  for (std::uint32_t i = first; i < end; ++i) {
    if (!vm::object(vm::field_slot(record, i))->shared()) [[likely]]
      continue;
    const vm::Slot owned = vm::own(heap, vm::field_slot(record, i));
    vm::field_slot(record, i) = owned;
  }
}

// Appends zeros until the list has `count` items. REQUIRES: it is not shared, and is shorter. May collect.
inline void lengthen(vm::Heap& heap, vm::Slot list, std::size_t count) {
  const std::size_t before = vm::list_count(list);
  if (vm::as<vm::List>(list)->room() < count - before) {
    const vm::Root kept(heap, list);
    const vm::Slot array =
        vm::make_array(heap, (vm::object(list)->header & vm::flag_ref_items) != 0, std::max(count, 2 * before));
    list = kept.get();
    std::copy_n(vm::items_of(list), before, vm::as<vm::Array>(array)->slots);
    vm::as<vm::List>(list)->items = array;
    vm::as<vm::List>(list)->set_first(0);
  }
  std::fill(vm::items_of(list) + before, vm::items_of(list) + count, 0);
  vm::as<vm::List>(list)->count = count;
}

// Empties a list that a typed loop fills again for its next block. The result is valid until the next allocation.
inline std::span<const vm::Slot> take_all(vm::Slot list) {
  return {vm::items_of(list), std::exchange(vm::as<vm::List>(list)->count, 0)};
}

}  // namespace m31::dataflow
