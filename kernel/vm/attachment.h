// The attachment of a record (kernel/data/attachment.h) in a heap: Bytes in one more slot than the type has fields. The
// collector, messages and the serialiser go by an object's header, so they keep it.
#pragma once

#include "kernel/data/text.h"
#include "kernel/types/type.h"
#include "kernel/vm/value.h"

namespace m31::vm {

class Heap;

// Returns a copy of a record, which has no attachment yet, with this one. May collect.
Slot with_attachment(Heap& heap, Slot record, const data::Text& text);

// Returns the attachment of a record, or 0.
Slot attachment_of(const types::Type* type, Slot record);

}  // namespace m31::vm
