#include "runtime/execution/scheduler/processor.h"

#include <cstdio>
#include <new>

#include "kernel/base/ensure.h"
#include "kernel/vm/raise.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/base/concurrency/pause.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fault_injection/replay.h"
#include "runtime/execution/fault_injection/slice_peer.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/fibrils/host_spans.h"
#include "runtime/execution/inspect/tracing.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/secrets/sealed_run.h"

namespace m31::runtime {

namespace {
constexpr std::uint64_t slice_ns = 1'000'000;     // and at most so long, if its steps are large ones
constexpr unsigned batch_fibrils = 64;           // between two looks at queues, tasks and the clock
constexpr unsigned looks_at_clock_fibrils = 8;   // .. or so many, once they have had the time of a slice
constexpr unsigned sampled_batches = 61;         // It is prime, so that it does not follow the rhythm of a program.
constexpr std::uint64_t long_polling_ns = 2'000'000;
constexpr std::uint64_t long_run_ns = 10'000;    // a fibril that runs this long at a time is worth moving
constexpr unsigned looks_before_sleep = 400;     // some tens of µs
}  // namespace

PendingMessage::~PendingMessage() { discard_packed(packed, true); }
FibrilExtra::FibrilExtra() = default;
FibrilExtra::~FibrilExtra() = default;

Processor::Processor(Scheduler& scheduler, std::uint16_t index, WorkerKind worker_kind)
    : ChannelHome(index), scheduler_(scheduler), worker_kind_(worker_kind), traces_(scheduler.options().traces_fibrils), mailbox_(wakeup_),
      host_(*this), replay_host_(*this, host_), records_(scheduler.slabs().fibrils), channels_(scheduler.slabs().channels) {
  if (scheduler.options().keeps_loop_stats) stats_ = std::make_unique<LoopStats>();
}

// One line for each step in a fibril's life:  fibril: processor 0: work#1f2e spawned by main#03a1
void Processor::trace(const FibrilRecord& fibril, std::string_view what, const FibrilRecord* other) const {
  std::string line = "fibril: processor " + std::to_string(index_) + ": " + name_of(fibril) + " " + std::string(what);
  if (other) line += " " + name_of(*other);
  std::fprintf(stderr, "%s\n", line.c_str());
}

Processor::~Processor() = default;

// ------------------------------------------------------------------------------------------ driving

void Processor::run_once() {
  interrupted_.store(false, std::memory_order_relaxed);
  if (lock_.is_wanted()) [[unlikely]] lock_.yield(this_driver_thread);
  scheduler_.stall_monitor().wake();
  if (stats_) [[unlikely]] stats_->begin_iteration();
  now_ns_ = monotonic_ns();
  const std::uint64_t began_ns = now_ns_;
  if (!mailbox_.empty()) run_posted_tasks();
  receive_messages();
  if (!timers_.empty()) run_timers();
  if (!termination_passes_.empty()) [[unlikely]] continue_terminating();
  if (stats_) [[unlikely]] stats_->begin_slices();
  // One thing alone may have lasted: then it polls again before the fibrils run, but only once.
  skipped_batch_ = !skipped_batch_ && now_ns_ - began_ns > long_polling_ns;
  if (!skipped_batch_) run_batch();
  if (stats_) [[unlikely]] stats_->end_iteration();
}

void Processor::run_posted_tasks() {
  const std::uint64_t until_ns = now_ns_ + poll_budget_ns;
  do {
    mailbox_.take()();
    now_ns_ = monotonic_ns();
  } while (!mailbox_.empty() && now_ns_ < until_ns);
}

void Processor::run_batch() {
  if (!has_runnable()) return;
  unsigned ran = 0;
  slice_used_up_ = false;
  const bool is_sample = ++batches_since_sample_ == sampled_batches, is_timed = is_sample || stats_;
  if (is_sample) batches_since_sample_ = 0;
  while (ran < batch_fibrils && !slice_used_up_) {
    if ((slices_are_long_ || ran % looks_at_clock_fibrils == looks_at_clock_fibrils - 1) && monotonic_ns() - now_ns_ > slice_ns) break;
    FibrilRecord* fibril = queue_.pop(now_ns_);
    if (!fibril) break;
    ++ran;
    if (fibril->is_long_running != (worker_kind_ == WorkerKind::long_running) && move_to_matching_worker(*fibril)) [[unlikely]] continue;
    if (fibril->used_full_slice) {
      fibril->used_full_slice = false;
      --cpu_bound_;
    }
    if (is_timed) [[unlikely]] run_timed(*fibril, is_sample);
    else run_one(*fibril);
  }
  const std::uint64_t before_ns = now_ns_;
  now_ns_ = monotonic_ns();
  busy_time_.add(before_ns, now_ns_, *scheduler_.activity());
  if (!slice_used_up_) slices_are_long_ = now_ns_ - before_ns > ran * long_run_ns;
  update_surplus();
}

// Reading the clock for every slice would slow down fibrils that only pass messages, so their time is estimated from a sample of the batches.
void Processor::run_timed(FibrilRecord& fibril, bool is_sample) {
  if (stats_) stats_->begin_slice(fibril.instance);
  const FibrilCursor cursor(cursors_, &fibril);
  const std::uint64_t began_ns = monotonic_ns(), busy_before_ns = fibril.busy_ns;
  run_one(fibril);
  if (stats_) stats_->end_slice();
  if (!is_sample || cursor.get() != &fibril || fibril.busy_ns != busy_before_ns) return;
  const std::uint64_t now_ns = monotonic_ns(), estimate_ns = std::min(now_ns - began_ns, slice_ns) * sampled_batches;
  // The low bits of the clock round up or down at random, so that short slices add up correctly.
  fibril.short_slices += static_cast<std::uint32_t>((estimate_ns + now_ns % FibrilRecord::short_slices_unit_ns) / FibrilRecord::short_slices_unit_ns);
}

bool Processor::is_idle() const {
  if (has_runnable() || !mailbox_.empty() || !termination_passes_.empty() || interrupted_.load(std::memory_order_seq_cst)) return false;
  if (const std::uint64_t timer_ns = timers_.next_deadline_ns(); timer_ns && timer_ns <= now_ns_) return false;
  return queues_.empty(scheduler_.processor_count());
}

void Processor::idle(std::uint64_t deadline_ns_max) {
  if (!is_idle()) return;
  update_surplus();
  if (queues_.has_overflow()) return;            // a full queue: its reader is at work, so look again soon
  if (scheduler_.others_are_awake(index_)) {
    steal_work();
    for (unsigned i = 0; i < looks_before_sleep; ++i) {
      if (!is_idle()) return;
      pause_briefly();
    }
  }
  if (offloader_ && offloader_->poll_for_result()) return;
  if (reply_polling_.poll([this] { return !is_idle(); })) return;
  std::uint64_t deadline_ns = timers_.next_deadline_ns();
  if (deadline_ns_max && (!deadline_ns || deadline_ns_max < deadline_ns)) deadline_ns = deadline_ns_max;
  wakeup_.prepare();
  if (is_idle() && !scheduler_.is_stopping())
    wakeup_.sleep(deadline_ns);
  else
    wakeup_.cancel();
}

void Processor::run_timers() {
  const std::uint64_t due_ns = now_ns_;
  TimeBudget budget(now_ns_, poll_budget_ns);
  while (Timer* due = timers_.pop_due(due_ns)) {
    FibrilRecord& fibril = *static_cast<FibrilRecord*>(due->owner);
    due == &fibril.extra_->timer ? fire(fibril) : on_commit_timer(fibril);
    if (budget.is_over()) return;
  }
}

void Processor::set_timer(FibrilRecord& fibril, std::uint64_t deadline_ns) {
  Timer& timer = fibril.extra().timer;
  timer.owner = &fibril;
  timers_.add(timer, deadline_ns);
}

void Processor::fire(FibrilRecord& fibril) {
  external_done(fibril);
  if (fibril.state == FibrilState::selecting) {
    const std::uint16_t arm = fibril.extra().select->timer_arm;
    leave_select(fibril);
    resume_select(fibril, arm, 0, false);
  } else {
    ENSURE(fibril.state == FibrilState::sleeping, static_cast<std::uint64_t>(fibril.state));
    resume(fibril, vm::Slot{0});
  }
}

// A slice that is shorter than the first question costs no look at the clock.
bool FibrilHost::is_slice_over() {
  const std::uint64_t now_ns = monotonic_ns();
  if (this_driver_thread.slice_end_ns == 0) this_driver_thread.slice_end_ns = now_ns + slice_ns;
  return now_ns > this_driver_thread.slice_end_ns;
}

// Its thread may be detached: only what is atomic, or the slice's own, is looked at.
bool FibrilHost::is_to_end(const vm::Fibril& vm) {
  const FibrilRecord& fibril = record_of(vm);
  const SessionState& session = *fibril.part->session;
  if (session.is_interrupted(fibril) || session.is_cancelled(fibril)) return true;
  if (fibril.kill_pending.load(std::memory_order_relaxed)) return true;
  return fibril.sandbox && (fibril.sandbox->over() || time_of(this_driver_thread.sandbox_clock) >= this_driver_thread.sandbox_end_ns);
}

// ------------------------------------------------------------------------------- life of a fibril

SessionPart& Processor::part_of(SessionState& session) {
  for (auto& part : parts_)
    if (part->session == &session) return *part;
  // That of a session of which nothing is here any more will do.
  for (auto& part : parts_) {
    if (part->first || part->outside > 0) continue;
    part->session = &session;
    return *part;
  }
  parts_.push_back(std::make_unique<SessionPart>());
  parts_.back()->session = &session;
  return *parts_.back();
}

void Processor::forget_session(SessionState& session) {
  std::erase_if(parts_, [&](const std::unique_ptr<SessionPart>& part) {
    if (part->session != &session) return false;
    ENSURE(part->first == nullptr, part->outside);
    return true;
  });
}

void Processor::adopt(FibrilRecord& fibril, SessionState& session) {
  SessionPart& part = part_of(session);
  fibril.part = &part;
  fibril.previous = nullptr;
  fibril.next = part.first;
  if (part.first) part.first->previous = &fibril;
  part.first = &fibril;
  adoptions_.store(adoptions() + 1, std::memory_order_relaxed);  // Only this thread writes it.
  fibril.waiter.processor = index_;
}

void Processor::release(FibrilRecord& fibril) {
  if (fibril.extra_) cancel_commit_timer(fibril);
  if (offloader_ && Circles::keeps(fibril)) [[unlikely]] offloader_->groups().circles.unseat(fibril);
  for (TerminationPass& pass : termination_passes_)
    if (pass.next == &fibril) [[unlikely]] pass.next = fibril.next;
  for (FibrilCursor* cursor : cursors_)
    if (cursor->get() == &fibril) cursor->advance();
  if (fibril.next) fibril.next->previous = fibril.previous;
  (fibril.previous ? fibril.previous->next : fibril.part->first) = fibril.next;
  fibril.next = fibril.previous = nullptr;
}

FibrilRecord* Processor::make_record(vm::Fibril* vm, SessionState& session, const Cell* cell, std::uint64_t id) {
  FibrilRecord* fibril = records_.make();
  fibril->vm = vm;
  fibril->cell = cell;
  cell->fibrils.fetch_add(1, std::memory_order_relaxed);
  fibril->id = id;
  fibril->waiter.fibril = fibril;
  vm::set_host_data(*vm, fibril);
  adopt(*fibril, session);
  if (journal_) [[unlikely]] journal_->born(*fibril);
  return fibril;
}

void Processor::make_runnable(FibrilRecord& fibril) {
  fibril.state = FibrilState::runnable;
  fibril.since_ns = now_ns_;
  queue_.push(&fibril);
}

// It is no sooner due than those that compute: it did, too, or is new.
void Processor::requeue(FibrilRecord& fibril) {
  fibril.state = FibrilState::runnable;
  fibril.since_ns = now_ns_;
  queue_.push_busy(&fibril);
}

namespace {

// A large fibril is often in the middle of a long step when `top` looks at it, and its heap cannot be examined then.
void note_size(FibrilRecord& fibril) {
  const std::size_t used_bytes = vm::used_bytes(*fibril.vm);
  if (used_bytes <= large_heap_bytes && !fibril.extra_) return;
  fibril.extra().last_used_bytes = used_bytes;
  fibril.extra_->last_memory_bytes = vm::memory_bytes(*fibril.vm);
}

}  // namespace

void Processor::run_one(FibrilRecord& fibril) {
  const std::int64_t fuel = offloader_ ? offloader_->before_slice(fibril) : slice_fuel;
  if (fuel == 0) return;
  SessionState& session = *fibril.part->session;
  if (session.is_cancelled(fibril)) [[unlikely]] {
    if (!(fibril.is_root && session.trouble)) return terminate(fibril);   // in trouble the root still has to say why
  } else if (fibril.is_paused && !vm::is_killed(*fibril.vm)) [[unlikely]] {
    fibril.state = FibrilState::held;
    return;
  }
  fibril.state = FibrilState::running;
  fibril.kill_pending.store(false, std::memory_order_relaxed);
  ++fibril.slices;
  if (fibril.extra_) {
    if (has_slice_observer(fibril)) [[unlikely]] observe_slice_begin(fibril);
    if (fibril.extra_->pending_message) copy_in_pending_message(fibril);
  }
  const vm::RunStatus status = fibril.sandbox ? run_sandboxed(fibril, fuel) : run_slice(fibril, fuel);
  if (fibril.extra_ && has_slice_observer(fibril)) [[unlikely]] observe_slice_end(fibril, status);
  switch (status) {
    case vm::RunStatus::blocked:
      if (is_tormented && !fibril.kill_pending && injects_kill(fibril)) {
        fibril.is_restarting = true;
        kill(fibril);
        break;
      }
      ENSURE(fibril.state != FibrilState::running, fibril.id);
      fibril.since_ns = now_ns_;
      if (error_to_raise_) raise_in(fibril, std::exchange(error_to_raise_, 0));
      if (leaving_)
        send_away(*std::exchange(leaving_, nullptr), *leaving_for_, true);
      else if (fibril.kill_pending.load(std::memory_order_relaxed)) [[unlikely]] {
        fibril.kill_pending = false;
        kill(fibril);
      }
      break;
    case vm::RunStatus::yielded:
      slice_used_up_ = true;
      fibril.busy_ns += monotonic_ns() - now_ns_;   // of the few that ran before it in this iteration, too
      fibril.remote_channel_calls = 0;
      note_size(fibril);
      if (is_tormented && injects_kill(fibril)) {
        restart(fibril);
        break;
      }
      if (!fibril.is_root) {
        fibril.used_full_slice = true;
        ++cpu_bound_;
      }
      requeue(fibril);
      break;
    case vm::RunStatus::done: finish(fibril, false); break;
    case vm::RunStatus::trapped: finish(fibril, true); break;
  }
}

vm::RunStatus Processor::run_sandboxed(FibrilRecord& fibril, std::int64_t fuel) {
  SandboxAccounting accounting(fibril);
  if (!accounting.begin_slice()) return vm::run(*fibril.vm, host_, 1);   // its last slice runs nothing
  const vm::RunStatus status = run_slice(fibril, fuel);
  accounting.end_slice(status, scheduler_);
  return status;
}

vm::RunStatus Processor::run_slice(FibrilRecord& fibril, std::int64_t fuel) {
  if (fibril.extra_ && fibril.extra_->profile && fuel == slice_fuel) [[unlikely]] return run_profiled(fibril);
  this_driver_thread.slice_end_ns = 0;
  if constexpr (!is_tormented) {
    const DetachedSection detached(fibril, false);
    return vm::run(*fibril.vm, *slice_host_, fuel);
  }
  if (vm::is_killed(*fibril.vm) || is_cleaning_up(fibril)) return vm::run(*fibril.vm, *slice_host_, 1);   // that it was is no part of what travels
  vm::Host* host = slice_host_;
  if (fibril.extra_ && fibril.extra_->log) host = &replay_host_;
  return run_elsewhere(fibril, *host, fuel);
}

bool Processor::is_at_rest(SessionState& session, bool collect_first) {
  SessionPart& part = part_of(session);
  if (part.outside > 0 || !queue_.empty() || !mailbox_.empty() || !termination_passes_.empty()) return false;
  if (collect_first)
    for (FibrilRecord* fibril = part.first; fibril; fibril = fibril->next) vm::collect(vm::heap_of(*fibril->vm));
  return queue_.empty();
}

void Processor::answer_probe(Processor& from, SessionState& session, const ProcessorMessage& question) {
  const bool rests = is_at_rest(session, question.value == 1);
  post(from, {.kind = rests ? MessageKind::at_rest : MessageKind::busy, .number = question.number,
              .subject = &session, .value = sent(), .received = received()});
}

void Processor::block_on_external(FibrilRecord& fibril, FibrilState state) {
  fibril.state = state;
  ++fibril.part->outside;
}

void Processor::external_done(FibrilRecord& fibril) {
  --fibril.part->outside;
}

}  // namespace m31::runtime
