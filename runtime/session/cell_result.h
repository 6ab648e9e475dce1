// The value of a cell on its way from the heap to a face. As a Datum it takes ten times the memory.
#pragma once

#include "kernel/vm/fibril.h"
#include "runtime/session.h"

namespace m31::runtime {

// A face that writes rows hears a long list in parts: all but the last go to `sink`.
data::Datum read_result(vm::Fibril& root, const types::Type* type, const SessionOptions& options,
                        const EventSink& sink);

}  // namespace m31::runtime
