// Fibrils in sandboxes: what each slice uses up is charged, and a sandbox that is over takes with it what runs there.
#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/sandbox/sandbox.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/scheduler.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

void Processor::put_in(FibrilRecord& fibril, Sandbox& sandbox) {
  sandbox.retain();
  fibril.sandbox = &sandbox;
  const Sandbox* outermost = &sandbox;
  while (outermost->parent()) outermost = outermost->parent();
  fibril.group = RunQueue::group_of(outermost->identity());
}

void Processor::begin_in(FibrilRecord& root, Sandbox& sandbox) {
  if (const Sandbox* refusing = sandbox.try_charge(Resource::fibrils, 1)) {
    sandbox.charge(Resource::fibrils, 1);  // given back when it leaves
    vm::kill(*root.vm, "LimitExceeded", refusing->describe(Resource::fibrils));
  }
  put_in(root, sandbox);
  if (std::string track = FibrilHost::track_in(&sandbox, nullptr); !track.empty())
    root.extra().track = std::move(track);
}

void Processor::leave_sandbox(FibrilRecord& fibril) {
  if (fibril.extra_ && fibril.extra_->caller_sandbox)
    std::exchange(fibril.extra_->caller_sandbox, nullptr)->refund(Resource::fibrils, 1, fibril.extra_->caller_last);
  Sandbox* sandbox = std::exchange(fibril.sandbox, nullptr);
  if (!sandbox) return;
  sandbox->refund(Resource::fibrils, 1);
  sandbox->refund(Resource::memory, static_cast<std::int64_t>(fibril.charged_bytes));
  sandbox->drop();
}

void Processor::forgive_memory(FibrilRecord& fibril) {
  fibril.sandbox->refund(Resource::memory, static_cast<std::int64_t>(std::exchange(fibril.charged_bytes, 0)));
}

// One slice, with what it takes of memory and time. What lives in the heap may grow by what is left in the sandbox;
// more ends the fibril.
vm::RunStatus Processor::run_sandboxed(FibrilRecord& fibril) {
  Sandbox& sandbox = *fibril.sandbox;
  if (const Sandbox* over = sandbox.over()) vm::kill(*fibril.vm, over->end_kind(), over->end_message());
  // Said before each slice, for a fibril that was restored knows of no sandbox.
  if (const std::int64_t stack = sandbox.least(Resource::stack); stack != INT64_MAX)
    if (!vm::set_stack_max(*fibril.vm, static_cast<std::size_t>(stack), sandbox.stack_message()))
      vm::kill(*fibril.vm, "LimitExceeded", sandbox.stack_message());
  if (vm::is_killed(*fibril.vm)) return vm::run(*fibril.vm, host_, 1);  // its last slice runs nothing
  const std::int64_t left = sandbox.left(Resource::memory);
  const bool has_limit = left != INT64_MAX;
  if (has_limit)
    vm::set_memory_max(*fibril.vm, fibril.charged_bytes + static_cast<std::size_t>(left), sandbox.memory_message());
  // The clock of the thread takes long to read: it is for those that compute.
  const clockid_t clock = fibril.busy_ns > 0 ? CLOCK_THREAD_CPUTIME_ID : CLOCK_MONOTONIC;
  const std::uint64_t began_ns = time_of(clock);
  this_driver_thread.sandbox_clock = clock;
  this_driver_thread.sandbox_end_ns =
      began_ns + static_cast<std::uint64_t>(std::max<std::int64_t>(sandbox.left(Resource::time), 0));
  const vm::RunStatus status = run_slice(fibril, slice_fuel);
  sandbox.charge(Resource::time, static_cast<std::int64_t>(time_of(clock) - began_ns));
  if (has_limit) {
    charge_memory(fibril);
    if (sandbox.exceeded(Resource::memory) && status != vm::RunStatus::trapped) {
      forgive_memory(fibril);  // or others would end meanwhile for what it took
      if (!vm::is_collected(*fibril.vm)) {
        std::optional<DetachedSection> detached;  // one that waits may be woken
        if (status == vm::RunStatus::yielded) detached.emplace(fibril);
        vm::collect(vm::heap_of(*fibril.vm));
      }
      fibril.part->session->drop_unheld_sandboxes();
      charge_memory(fibril);
      if (sandbox.exceeded(Resource::memory)) {
        vm::kill(*fibril.vm, "LimitExceeded", sandbox.memory_message());
        fibril.kill_pending = true;  // if it waits, it ends now
        forgive_memory(fibril);
      }
    }
  }
  // It may have run into what the end of the sandbox did to others, while it was detached.
  if (const Sandbox* over = sandbox.over(); over && status == vm::RunStatus::trapped && !vm::is_killed(*fibril.vm))
    vm::replace_error(*fibril.vm, over->end_kind(), over->end_message());
  if (Sandbox* used_up = sandbox.exceeded(Resource::time); used_up && !used_up->over())
    scheduler_.end_sandbox(*used_up, "LimitExceeded", used_up->describe(Resource::time));
  return status;
}

void Processor::charge_memory(FibrilRecord& fibril) {
  const std::size_t bytes = vm::used_bytes(*fibril.vm);
  fibril.sandbox->charge(Resource::memory,
                         static_cast<std::int64_t>(bytes) - static_cast<std::int64_t>(fibril.charged_bytes));
  fibril.charged_bytes = bytes;
}

}  // namespace m31::runtime
