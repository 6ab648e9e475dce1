// A long list that is searched again and again with `in` gets a hash index, which is a memo of its fibril (memos.h).
#pragma once

#include <optional>

#include "kernel/vm/heap.h"

namespace m31::vm {

inline constexpr std::size_t indexed_items_min = 64;

// Returns whether the list has an item that equals `wanted`, or nothing if the caller has to search. It may collect.
std::optional<bool> look_up_in_list(Heap& heap, const types::Type* list_type, Slot list, const types::Type* wanted_type,
                                    Slot wanted);

}  // namespace m31::vm
