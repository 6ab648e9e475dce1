// The value of a cell on its way from the heap to a face. As a Datum it takes ten times the memory.
#pragma once

#include "kernel/vm/fibril.h"
#include "runtime/session.h"

namespace m31::runtime {

// Into `last`, which has its type. A face that writes rows hears a long list in parts: the others go to `sink`.
void read_result(vm::Fibril& root, const SessionOptions& options, const EventSink& sink, Event& last);

}  // namespace m31::runtime
