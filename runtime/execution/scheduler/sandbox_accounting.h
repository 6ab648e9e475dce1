// SandboxAccounting: charges what one fibril uses, processor time and memory, to its sandbox, and ends the fibril or
// the sandbox at a limit. It works between slices, so the interpreter runs the same instructions in a sandbox as in
// none. Made where it is needed: what lasts longer than a slice is in the FibrilRecord.
//
// Thread: the one that drives the fibril's processor.
#pragma once

#include <cstdint>
#include <ctime>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class Scheduler;

class SandboxAccounting {
 public:
  explicit SandboxAccounting(FibrilRecord& fibril) : fibril_(fibril) {}

  void enter(Sandbox& sandbox);          // REQUIRES: charged with one fibril already
  void enter_as_root(Sandbox& sandbox);  // of a cell, which ends if the sandbox has no fibril left
  void leave();                          // refunds all that it holds; also for a fibril in no sandbox

  // The rest REQUIRES: the fibril is in a sandbox.
  void charge_memory();  // as its heap is now
  // Its heap may grow by what the sandbox has left. False: the fibril is killed, and there is no slice to charge.
  bool begin_slice();
  void end_slice(vm::RunStatus status, Scheduler& scheduler);
  void charge_turn(std::uint64_t busy_ns, vm::RunStatus status, Scheduler& scheduler);  // that ran on an agent

 private:
  void charge(std::uint64_t busy_ns, vm::RunStatus status, Scheduler& scheduler);
  void refund_memory();
  void enforce_memory_limit(vm::RunStatus status);

  FibrilRecord& fibril_;
  clockid_t clock_ = CLOCK_MONOTONIC;
  std::uint64_t began_ns_ = 0;
  bool has_memory_limit_ = false;
};

}  // namespace m31::runtime
