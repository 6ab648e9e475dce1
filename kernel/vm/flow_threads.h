// FlowThreads: the threads that a host lends to flows, which run their splits on them (kernel/words/flows).
#pragma once

#include <cstddef>
#include <functional>

namespace m31::vm {

// It outlives all fibrils. Thread: any.
class FlowThreads {
 public:
  virtual unsigned count() const = 0;
  // Runs the job soon, in the order of submission. Jobs do not wait, and take some tens of milliseconds.
  virtual void submit(std::function<void()> job) = 0;
  virtual bool has_free_memory(std::size_t bytes) const = 0;
  // Tests can have every flow split from its first byte on, into pieces of this size. It is 0 otherwise.
  virtual std::size_t forced_split_bytes() const = 0;

 protected:
  ~FlowThreads() = default;
};

}  // namespace m31::vm
