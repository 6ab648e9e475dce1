// A flow over objects: their bytes one after the other, as a flow over files has them. Several requests run ahead of
// the reader, for ranges of a large object or for many small ones, since one connection is slower than a core.
#pragma once

#include <memory>

#include "runtime/drivers/objects/object_search.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

OpenedFlow make_object_flow(IoThread& io, std::shared_ptr<ObjectSet> set);
// Returns what agents need in addition to the addresses of a flow. It is empty unless the flow reads objects.
UrlTerms url_terms_of(const ChunkProducer& producer);
// Returns a number that changes with the credentials that sign those addresses, or 0 unless the flow reads a bucket.
std::uint64_t key_generation_of(const ChunkProducer& producer);

}  // namespace m31::runtime
