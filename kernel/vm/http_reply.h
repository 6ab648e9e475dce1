// The attachment of an http.Response or an HttpError (kernel/data/http_reply.h) in a heap: Bytes in one more slot than
// the type has fields. The collector, messages and the serialiser go by an object's header, so they keep it.
#pragma once

#include "kernel/data/text.h"
#include "kernel/types/type.h"
#include "kernel/vm/value.h"

namespace m31::vm {

class Heap;

// Returns a copy of a record, which has none yet, with this attachment. May collect.
Slot with_reply(Heap& heap, Slot record, const data::Text& reply);
// The same for a boxed error. Any error other than HttpError is returned unchanged.
Slot error_with_reply(Heap& heap, Slot boxed, const data::Text& reply);

// Returns the attachment of a record, or 0.
Slot reply_of(const types::Type* type, Slot record);

// Makes the headers if `part` is a Map, and the body if it is Bytes. REQUIRES: data::carries_reply. May collect.
Slot make_reply_part(Heap& heap, const types::Type* type, Slot record, const types::Type* part);

}  // namespace m31::vm
