// The commonest casts out of an Any, from heap to heap: lists, and objects of JSON into records. convert.h knows all
// the others, and says why one fails; it works on a Datum, which takes ten times as long.
#pragma once

#include "kernel/vm/held.h"

namespace m31::vm {

bool cast_directly(Heap& heap, Held from, const types::Type* to, Slot& made,
                   unsigned levels_left = 16);  // false: ask convert

}  // namespace m31::vm
