// ProgramHandle: what the field `process` of an sh.Program holds, whether the program runs here or on another node.
#pragma once

#include <atomic>
#include <csignal>

#include "kernel/vm/value.h"

namespace m31::runtime {

class ProgramHandle : public vm::HostObject {
 public:
  virtual void stop(int signal) = 0;  // See runtime/base/io/jobs.h. Any thread may call it.

 protected:
  ~ProgramHandle() = default;
};

// Stops a program when its last count is dropped, whoever else has the handle.
class ProgramLifetime final : public vm::HostObject {
 public:
  explicit ProgramLifetime(ProgramHandle& program) : program_(program) { program_.retain(); }
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    program_.stop(SIGPIPE);
    program_.drop();
    delete this;
  }
  std::uint64_t identity() const override { return program_.identity(); }
  std::uint8_t role() const override { return program_.role(); }
  ProgramHandle& program() const { return program_; }

 private:
  ~ProgramLifetime() = default;
  ProgramHandle& program_;
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::runtime
