#include "runtime/execution/scheduler/sandbox_accounting.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/vm/frozen.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/scheduler/processor_lock.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

void SandboxAccounting::enter(Sandbox& sandbox) {
  sandbox.retain();
  fibril_.sandbox = &sandbox;
  const Sandbox* outermost = &sandbox;
  while (outermost->parent()) outermost = outermost->parent();
  fibril_.group = RunQueue::group_of(outermost->identity());
}

void SandboxAccounting::enter_as_root(Sandbox& sandbox) {
  if (const Sandbox* refusing = sandbox.try_charge(Resource::fibrils, 1)) {
    sandbox.charge(Resource::fibrils, 1);  // given back when it leaves
    vm::kill(*fibril_.vm, ErrorKind::limit_exceeded, refusing->describe(Resource::fibrils));
  }
  enter(sandbox);
  if (std::string track = FibrilHost::track_in(&sandbox, nullptr); !track.empty())
    fibril_.extra().track = std::move(track);
}

void SandboxAccounting::leave() {
  if (fibril_.extra_ && fibril_.extra_->caller_sandbox)
    std::exchange(fibril_.extra_->caller_sandbox, nullptr)->refund(Resource::fibrils, 1, fibril_.extra_->caller_last);
  Sandbox* sandbox = std::exchange(fibril_.sandbox, nullptr);
  if (!sandbox) return;
  sandbox->refund(Resource::fibrils, 1);
  sandbox->refund(Resource::memory, static_cast<std::int64_t>(fibril_.charged_bytes));
  sandbox->drop();
}

void SandboxAccounting::refund_memory() {
  fibril_.sandbox->refund(Resource::memory, static_cast<std::int64_t>(std::exchange(fibril_.charged_bytes, 0)));
}

bool SandboxAccounting::begin_slice() {
  Sandbox& sandbox = *fibril_.sandbox;
  if (const Sandbox* over = sandbox.over()) vm::kill(*fibril_.vm, over->end_kind(), over->end_message());
  // Said before each slice, for a fibril that was restored knows of no sandbox.
  if (const std::int64_t stack = sandbox.least(Resource::stack); stack != INT64_MAX)
    if (!vm::set_stack_max(*fibril_.vm, static_cast<std::size_t>(stack), sandbox.stack_message()))
      vm::kill(*fibril_.vm, ErrorKind::limit_exceeded, sandbox.stack_message());
  if (vm::is_killed(*fibril_.vm)) return false;
  const std::int64_t left = sandbox.left(Resource::memory);
  has_memory_limit_ = left != INT64_MAX;
  if (has_memory_limit_)
    vm::set_memory_max(*fibril_.vm, fibril_.charged_bytes + static_cast<std::size_t>(left), sandbox.memory_message());
  // The clock of the thread takes long to read: it is for those that compute.
  clock_ = fibril_.busy_ns > 0 ? CLOCK_THREAD_CPUTIME_ID : CLOCK_MONOTONIC;
  began_ns_ = time_of(clock_);
  this_driver_thread.sandbox_clock = clock_;
  this_driver_thread.sandbox_end_ns =
      began_ns_ + static_cast<std::uint64_t>(std::max<std::int64_t>(sandbox.left(Resource::time), 0));
  return true;
}

void SandboxAccounting::end_slice(vm::RunStatus status, Scheduler& scheduler) {
  charge(time_of(clock_) - began_ns_, status, scheduler);
}

void SandboxAccounting::charge_turn(std::uint64_t busy_ns, vm::RunStatus status, Scheduler& scheduler) {
  has_memory_limit_ = fibril_.sandbox->left(Resource::memory) != INT64_MAX;
  charge(busy_ns, status, scheduler);
}

void SandboxAccounting::charge(std::uint64_t busy_ns, vm::RunStatus status, Scheduler& scheduler) {
  Sandbox& sandbox = *fibril_.sandbox;
  sandbox.charge(Resource::time, static_cast<std::int64_t>(busy_ns));
  if (has_memory_limit_) enforce_memory_limit(status);
  // It may have run into what the end of the sandbox did to others, while it was detached.
  if (const Sandbox* over = sandbox.over(); over && status == vm::RunStatus::trapped && !vm::is_killed(*fibril_.vm))
    vm::replace_error(*fibril_.vm, over->end_kind(), over->end_message());
  if (Sandbox* used_up = sandbox.exceeded(Resource::time); used_up && !used_up->over())
    scheduler.end_sandbox(*used_up, ErrorKind::limit_exceeded, used_up->describe(Resource::time));
}

void SandboxAccounting::enforce_memory_limit(vm::RunStatus status) {
  Sandbox& sandbox = *fibril_.sandbox;
  charge_memory();
  if (!sandbox.exceeded(Resource::memory) || status == vm::RunStatus::trapped) return;
  refund_memory();  // or others would end meanwhile for what it took
  if (!vm::is_collected(*fibril_.vm)) {
    std::optional<DetachedSection> detached;  // one that waits may be woken
    if (status == vm::RunStatus::yielded) detached.emplace(fibril_);
    vm::collect(vm::heap_of(*fibril_.vm));
  }
  fibril_.part->session->drop_unheld_sandboxes();
  charge_memory();
  if (sandbox.exceeded(Resource::memory)) {
    vm::kill(*fibril_.vm, ErrorKind::limit_exceeded, sandbox.memory_message());
    fibril_.kill_pending = true;  // if it waits, it ends now
    refund_memory();
  }
}

void SandboxAccounting::charge_memory() {
  const std::size_t bytes = vm::own_bytes(*fibril_.vm);
  fibril_.sandbox->charge(Resource::memory,
                          static_cast<std::int64_t>(bytes) - static_cast<std::int64_t>(fibril_.charged_bytes));
  fibril_.charged_bytes = bytes;
}

}  // namespace m31::runtime
