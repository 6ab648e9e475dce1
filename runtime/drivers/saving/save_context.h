// SaveContext: how the native fibril that writes the files of one `host.save` waits. Everything in this folder runs in
// that fibril, and reports an error by throwing a Failure.
#pragma once

#include <functional>
#include <memory>

#include "kernel/vm/flow_threads.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/isolation/sandbox/charged_time.h"

namespace m31::runtime {

struct SaveContext {
  NativeFibril& self;
  IoThread& io;
  vm::FlowThreads* threads;          // If it is null, `compute` waits for its job.
  std::shared_ptr<Sandbox> sandbox;  // It may be null.

  // Runs a short job that may wait for the disk. What it throws is thrown here.
  void block(const std::function<void()>& job) const;
  // Runs a job on one of the node's threads. Afterwards `then` runs on the I/O thread, and the fibril is woken.
  void compute(std::function<void()> job, std::function<void()> then) const;
  void wait_until(const std::function<bool()>& is_done) const;
  // Returns what wakes the fibril, if it still lives. It has to be called on the I/O thread.
  std::function<void()> waker() const;
};

}  // namespace m31::runtime
