// Reads and sets the headers and body (kernel/data/http_reply.h) of an http.Response or an HttpError in a heap.
#pragma once

#include "kernel/data/text.h"
#include "kernel/types/type.h"
#include "kernel/vm/value.h"

namespace m31::vm {

class Heap;

// Attaches the reply to a boxed HttpError. Any other error is returned unchanged. May collect.
Slot error_with_reply(Heap& heap, Slot boxed, const data::Text& reply);

// Makes the headers if `part` is a Map, and the body if it is Bytes. REQUIRES: data::carries_reply. May collect.
Slot make_reply_part(Heap& heap, const types::Type* type, Slot record, const types::Type* part);

}  // namespace m31::vm
