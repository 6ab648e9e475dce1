// A range of an open file, which its consumer reads by itself as far as it is cached
// (kernel/words/streams/cached_files.h). The rest is read on the pool.
#pragma once

#include <memory>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

// This only takes some samples. It returns false if the file system cannot tell.
bool seems_cached(const Fd& file, std::uint64_t size_bytes);

// Returns the number of bytes, which is 0 if reading them might block or has failed.
std::size_t read_if_cached(const Fd& file, std::span<char> to, std::uint64_t offset);

std::shared_ptr<ChunkProducer> make_cached_range(IoThread& io, std::shared_ptr<const Fd> file, std::string name,
                                                 const vm::TextRange& range);

}  // namespace m31::runtime
