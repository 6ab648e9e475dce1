// CountedSource: the base of a stream's source that deletes itself with its last count. It may be retained and dropped
// on any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "kernel/vm/native.h"

namespace m31::words {

template <class Source = vm::ChunkSource>
class CountedSource : public Source {
 public:
  void retain() final { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() final {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const final { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

 protected:
  virtual ~CountedSource() = default;

 private:
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::words
