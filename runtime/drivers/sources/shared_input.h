// SharedInput: the standard input of a session. Each use of `stdin` is a new reader, and any reader continues after the
// last line that has been delivered. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class SharedInput {
 public:
  // Fibrils with the same number never run at the same time.
  using OwnerOf = std::uint64_t (*)(const vm::Fibril& fibril);
  SharedInput(FlowSource* adopted, OwnerOf owner_of) : source_(adopted), owner_of_(owner_of) {}

  FlowSource& source() const { return *source_; }
  // A reader calls this before it takes a chunk. Returns false if another one holds text that it cannot hand on.
  bool take_turn(std::uint64_t reader, const vm::Fibril& fibril);
  void note_stream(std::uint64_t reader, words::TextStream& stream);

 private:
  const words::Counted<FlowSource> source_;
  const OwnerOf owner_of_;
  std::mutex mutex_;  // guards what follows, which describes the present turn
  std::uint64_t reader_ = 0, owner_ = 0, began_at_bytes_ = 0;
  words::Counted<words::TextStream> stream_;  // It is kept, because the program may have dropped it with unread lines.
};

}  // namespace m31::runtime
