// ProgramOutput: the source of a stream that an external program writes. Functions that write a stream somewhere pass
// these bytes on unchanged, whereas they write the decoded lines of a file.
//
// It is used by the processor on which its fibril runs, and may be retained and dropped on any thread.
#pragma once

#include <atomic>

#include "kernel/vm/native.h"

namespace m31::words {

class ProgramOutput : public vm::ChunkSource {
 public:
  void retain() final { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() final {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const final { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

 protected:
  virtual ~ProgramOutput() = default;

 private:
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::words
