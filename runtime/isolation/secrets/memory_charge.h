// MemoryCharge: bytes outside all heaps that count against a sandbox for as long as this object lives.
#pragma once

#include <memory>
#include <utility>

#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

class MemoryCharge {
 public:
  // Without a sandbox, nothing is charged.
  explicit MemoryCharge(Sandbox* sandbox) : sandbox_(sandbox ? hold(*sandbox) : nullptr) {}
  ~MemoryCharge() { set(0); }
  MemoryCharge(const MemoryCharge&) = delete;
  MemoryCharge& operator=(const MemoryCharge&) = delete;

  Sandbox* sandbox() const { return sandbox_.get(); }
  std::int64_t bytes() const { return bytes_; }
  void set(std::size_t bytes) {
    const std::int64_t before = std::exchange(bytes_, static_cast<std::int64_t>(bytes));
    if (sandbox_) sandbox_->charge(Resource::memory, bytes_ - before);
  }

 private:
  const std::shared_ptr<Sandbox> sandbox_;
  std::int64_t bytes_ = 0;
};

}  // namespace m31::runtime
