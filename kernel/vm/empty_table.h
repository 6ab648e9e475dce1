// A List[Any] has its columns in its rows. One without rows remembers them in the first spare slot of its array, where
// the next item overwrites them. The mark is a box of the type List[Row] that holds null, which no value does.
#pragma once

#include "kernel/types/type.h"
#include "kernel/vm/heap.h"

namespace m31::vm {

// Returns an empty List[Any] whose rows would have the type `row`, which may be null. May collect.
Slot make_empty_table(Heap& heap, const types::Type* row);
// Returns the mark of a list of references, or 0 if it has none.
Slot columns_mark(Slot list);
// Returns the record type that an empty List[Any] remembers, or null.
const types::Type* row_type_of_empty(Slot list);
// Returns an empty List[Any] with the columns of `list`. May collect.
Slot empty_table_like(Heap& heap, Slot list);

}  // namespace m31::vm
