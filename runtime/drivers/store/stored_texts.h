// Reads a range of stored files into an intake, as a source of files would (stream_source.h). The shell reads them from
// its store, and a mapper's process on an agent from the blocks of its own member.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "runtime/drivers/sources/stream_source.h"
#include "store/files/file_store.h"

namespace m31::runtime {

// This is all that a holder has to know of a stored file.
struct StoredText {
  store::UploadId upload{};
  std::uint64_t size_bytes = 0;
  auto fields() { return std::tie(upload, size_bytes); }
};

// Where the files of a flow lay when it was opened. Each vector has one item for each file.
struct StoredLayout {
  std::vector<StoredText> texts;
  std::vector<std::vector<store::Extent>> extents;
};

struct StoredTexts {
  std::vector<std::uint64_t> sizes;
  // Copies at least one byte of a text from this offset on. It blocks.
  std::function<store::Result<std::size_t>(std::size_t text, std::uint64_t at, std::span<char> to)> read;
};

// It reads in jobs of the pool of `io`, or on the consumer's thread if that is null. The first `unhurried_bytes` are
// only read when the consumer waits for them, one stored chunk at a time.
std::shared_ptr<ChunkProducer> make_stored_producer(IoThread* io, std::shared_ptr<const StoredTexts> texts,
                                                    std::uint64_t unhurried_bytes);

}  // namespace m31::runtime
