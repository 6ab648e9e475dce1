// Streams in checkpoints. A stream is saved as what it reads, the last mark in that (streams/marked_source.h), and the
// number of items that were taken since.
//
// One that cannot be read again, such as that of a pipe, is restored as a stream that raises Unknown when it is read.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "kernel/vm/column_source.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {

// The sources of the host.
class StreamOrigins {
 public:
  // Returns nothing for a source that cannot be opened again, or that should be unread and is not.
  virtual std::optional<std::string> describe(const vm::ChunkSource& source, bool is_unread) = 0;
  // Returns an unread source, or why the files from this mark on cannot be read as they were.
  virtual std::expected<words::Counted<vm::ChunkSource>, std::string> reopen(std::string_view description,
                                                                             const words::StreamMark& from) = 0;
  virtual words::Counted<vm::ColumnSource> open_parquet(vm::ChunkSource& reopened) = 0;

 protected:
  ~StreamOrigins() = default;
};

struct SavedStream {
  std::string bytes;
  bool is_exact = true;  // If not, it raises Unknown after a restart.
};

// Returns false for the state of a native function.
bool is_savable_stream(vm::HostObject& object);
// Returns nothing unless it is such a stream.
std::optional<SavedStream> save_stream(vm::HostObject& object, StreamOrigins& origins);
// Returns null if the bytes are malformed.
words::Counted<vm::HostObject> restore_stream(std::string_view bytes, StreamOrigins& origins);
// Returns another reader of the same input, or null if this one has been read or its input cannot be opened again.
words::Counted<vm::HostObject> copy_of_unread_stream(vm::HostObject& object, StreamOrigins& origins);

}  // namespace m31::dataflow
