// CutSource: a source of text that stops at cuts, where its reader may hand over to another one (kernel/words/flows).
//
// At a cut, poll returns `again` until somebody calls pass. A reader that is between two records there ends its stream
// for the time being. Any other reader passes the cut and reads on.
#pragma once

#include <atomic>
#include <cstdint>

#include "kernel/vm/native.h"

namespace m31::words {

class CutSource : public vm::ChunkSource {
 public:
  enum class Cut : std::uint8_t { none, in_text, after_text };
  virtual Cut cut() const = 0;  // Returns where it stands.
  virtual void pass() = 0;

  void retain() final { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() final {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const final { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

 protected:
  virtual ~CutSource() = default;

 private:
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::words
