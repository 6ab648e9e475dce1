// What torment builds add to a processor: slices in another process, deaths and restarts, late answers (torment.h).
#include "kernel/vm/look.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fault_injection/replay.h"
#include "runtime/execution/fault_injection/slice_peer.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

#include <cstdio>
#include <cstdlib>

namespace m31::runtime {

namespace {

constexpr std::uint64_t one_death_in = 23;       // suspensions
constexpr std::uint64_t delay_ms_max = 5;

}  // namespace

vm::RunStatus Processor::run_elsewhere(FibrilRecord& fibril, vm::Host& host, std::int64_t fuel) {
  const Torment& torment = scheduler_.torment();
  CodeSource* code = fibril.part->session->code;
  // That a fibril was killed is no part of what travels: its end is told here.
  if (torment.peer.empty() || !code || fibril.part->session->is_in_trouble.load(std::memory_order_relaxed)) return vm::run(*fibril.vm, host, fuel);
  if (!peer_) peer_ = std::make_unique<SlicePeer>(torment.peer);
  if (!peer_->run(fibril.vm, fibril.part->session->id(), *code)) return vm::run(*fibril.vm, host, fuel);
  if (vm::status_of(*fibril.vm) == vm::RunStatus::yielded) return vm::RunStatus::yielded;
  vm::retry(*fibril.vm);                         // the call it waits in is done here
  return vm::run(*fibril.vm, host, 1);
}

void Processor::begin_log(FibrilRecord& fibril) {
  if (scheduler_.torment().kill_seed == 0 || !fibril.part->session->code) return;
  fibril.extra().log = std::make_unique<ReplayLog>(*fibril.vm);
}

// After a suspension: does it die here? Only where nothing of it is lent to another processor.
bool Processor::injects_kill(FibrilRecord& fibril) {
  if (!fibril.extra_ || !fibril.extra_->log || fibril.state == FibrilState::colocating || leaving_ || error_to_raise_) return false;
  // The log cannot tell which writes belonged to a transaction, or at which receive they were flushed.
  if (fibril.extra_->has_transacted || fibril.extra_->has_watched || fibril.extra_->commit.was_ever_due) return false;
  if (mix(scheduler_.torment().kill_seed + index_, suspensions_++) % one_death_in != 0) return false;
  if (fibril.state == FibrilState::at_channel && fibril.waiter.channel->home() != this) return false;
  return !vm::holds_stream(*fibril.vm);
}

void Processor::restart(FibrilRecord& fibril) {
  FibrilExtra& extra = *fibril.extra_;
  vm::Fibril* again = extra.log->restart(&CodeSource::find_in, fibril.part->session->code);
  if (!again) {
    std::fprintf(stderr, "m31: a fibril's first state cannot be read again\n");
    std::abort();
  }
  if (traces_) trace(fibril, "killed and started again");
  vm::set_host_data(*again, &fibril);
  vm::destroy(fibril.vm);
  fibril.vm = again;
  fibril.is_restarting = false;
  ++fibril.epoch;
  extra.writes.reset();
  cancel_commit_timer(fibril);
  extra.commit.sent_ns = 0;
  extra.commit.exit_delay.reset();
  extra.flushes = 0;
  extra.select.reset();
  make_runnable(fibril);
}

void Processor::deliver(Mailbox::Task task) {
  const std::uint64_t seed = scheduler_.torment().delay_seed;
  if (seed == 0) return mailbox_.post(std::move(task));
  const std::uint64_t delay_ms = mix(seed, answers_.fetch_add(1)) % (delay_ms_max + 1);
  scheduler_.options().run_after(std::chrono::milliseconds(delay_ms), [this, task = std::move(task)]() mutable { mailbox_.post(std::move(task)); });
}

}  // namespace m31::runtime
