// LentCores: runs the parts of one long native step on several threads. The caller takes parts too, and waits for the
// rest, so it never depends on a free thread.
#pragma once

#include "kernel/vm/scratch.h"

namespace m31::dataflow {

class LentCores {
 public:
  LentCores() = default;  // It only uses the calling thread.
  LentCores(vm::Fibril& fibril, std::size_t items);

  std::size_t count() const { return count_; }
  // The parts must allocate in no heap. If one throws, or the caller is cancelled, all end at a cancellation point.
  void run(std::size_t parts, const std::function<void(std::size_t part)>& work) const;

 private:
  std::shared_ptr<vm::Scratch> scratch_;
  std::size_t count_ = 1;
};

}  // namespace m31::dataflow
