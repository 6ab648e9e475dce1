// A generic function receives the collection in an Any as a List[Any] or a Map[K, Any], and that cast takes linear time
// if the collection has another type. For functions that read only a few items, the checker first selects those with
// these native functions (kernel/checker/calls/excerpt_calls.h). The cast and the function then work on the excerpt,
// and have the same results and errors as for the whole collection.
#pragma once

#include "kernel/vm/native.h"

namespace m31::vm {

// args: an Any, and n. They return an Any with at least the first or last n items. A Set may become a list.
NativeStatus excerpt_head(NativeCall& call);
NativeStatus excerpt_tail(NativeCall& call);
// args: an Any, and a Type. It returns an Any whose cast to that type cannot fail, or raises the error of the cast.
NativeStatus excerpt_check(NativeCall& call);
// args: an Any, and the Type of a list or Map. It returns the length that the cast would have.
NativeStatus excerpt_length(NativeCall& call);
// args: an Any, and a key. It casts the Any to the result type, but may omit the entries that have other keys.
NativeStatus excerpt_entry(NativeCall& call);
// args: an Any, and an index. It returns a List[Any] with that item, which is empty if the index is out of range.
NativeStatus excerpt_item(NativeCall& call);
// args: an Any, a start, and an optional end. It returns that slice as a List[Any]. The result is empty if the bounds
// are wrong, or if the Any does not hold a list that needs a cast.
NativeStatus excerpt_slice(NativeCall& call);

}  // namespace m31::vm
