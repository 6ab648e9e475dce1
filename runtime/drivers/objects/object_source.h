// A flow over objects: their bytes one after the other, as a flow over files has them. Several requests run ahead of
// the reader, for ranges of a large object or for many small ones, since one connection is slower than a core.
#pragma once

#include <memory>

#include "runtime/drivers/objects/object_search.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

OpenedFlow make_object_flow(IoThread& io, std::shared_ptr<ObjectSet> set);

}  // namespace m31::runtime
