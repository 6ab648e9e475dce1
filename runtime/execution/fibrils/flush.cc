// Buffered writes: an fs.invoke, fs.put or fs.delete whose result is not used changes the fibril's buffer only. What is
// buffered leaves as one flush with one token:
//   - before any act that others can see (send, spawn, print, a driver's call),
//   - at the end of a `try` that catches StoreError,
//   - once it is due, at a receive or a read of live input, or during that wait,
//   - at the fibril's end, also if it raises or is killed.
// The store knows the tokens it has seen, so a fibril that is started again and flushes the same again changes nothing.
#include <algorithm>

#include "kernel/vm/raise.h"
#include "runtime/base/io/jobs.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/store_write.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/node/node.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

// The age at which a batch is due. The factor keeps a slow store from taking more than a tenth of a fibril's time.
constexpr std::uint64_t batch_age_ns_min = 100'000'000, batch_age_ns_max = 5'000'000'000, batch_age_factor = 10;
constexpr std::uint64_t last_verdict_look_ns = 20'000'000;

void begin_batch(FibrilExtra& extra, std::uint32_t first_line) {
  extra.first_write_line = first_line;
  extra.commit.due_ns = monotonic_ns() + std::clamp(batch_age_factor * extra.commit.last_duration_ns, batch_age_ns_min, batch_age_ns_max);
  if (!extra.commit.exit_delay) extra.commit.exit_delay.emplace();
}

FsDriver& fs_driver(const FibrilRecord& fibril) { return static_cast<FsDriver&>(*node_of(fibril).driver("fs")); }

Flush take_writes(FibrilRecord& fibril, bool may_be_summed) {
  WriteBuffer& writes = *fibril.extra().writes;
  Flush flush = may_be_summed && fs_driver(fibril).adds_up(writes.incremented_spaces()) ? writes.take_increments() : writes.take();
  flush.branch = view_in(fibril.sandbox).branch;
  flush.own_node = node_of(fibril).author_name();
  return flush;
}

// Says where the writes that could not be made were written.
std::string with_line(const FibrilRecord& fibril, const std::string& message) {
  const std::uint32_t line = fibril.extra_->first_write_line;
  return line ? message + " (in the writes made from line " + std::to_string(line) + " on)" : message;
}

void hold_writes(Journal& journal, const std::shared_ptr<PendingCall>& pending, const types::Type* result_type) {
  FibrilRecord& fibril = *pending->fibril;
  const Call call{.result_type = result_type, .fibril = fibril.id};
  journal.hold(pending, {StoreWrite::Kind::flush, call, {}, take_writes(fibril, false), result_type != nullptr});
}

// With a `result_type`, the reply is the record that the last write has left.
void send_writes(const std::shared_ptr<PendingCall>& pending, const types::Type* result_type = nullptr) {
  FibrilRecord& fibril = *pending->fibril;
  if (Journal* const journal = pending->processor->journal()) {
    if (result_type || !journal->postpones_flush(pending)) hold_writes(*journal, pending, result_type);
    return;
  }
  if (!result_type) fibril.extra_->commit.sent_ns = monotonic_ns();
  // The root of a cell mostly writes alone, and a sum of one flush gains nothing.
  fs_driver(fibril).flush(next_token(fibril), take_writes(fibril, !fibril.is_root && !result_type), result_type != nullptr, result_type, [pending](Reply reply) {
    pending->processor->deliver([pending, reply = std::move(reply)] { pending->processor->on_verdict(*pending, reply); });
  });
}

}  // namespace

store::Token next_token(FibrilRecord& fibril) {
  const SessionState& session = *fibril.part->session;
  return {session.incarnation_high, session.incarnation_low, fibril.id, fibril.epoch, fibril.extra().flushes++, 0};
}

bool has_writes(const FibrilRecord& fibril) {
  return fibril.extra_ && fibril.extra_->writes && !fibril.extra_->writes->empty();
}

WriteBuffer& buffer_for_write(FibrilRecord& fibril) {
  FibrilExtra& extra = fibril.extra();
  if (!extra.writes) extra.writes = std::make_unique<WriteBuffer>();
  if (extra.writes->empty()) {
    const auto frames = vm::trace(*fibril.vm);
    begin_batch(extra, frames.empty() ? 0 : frames.front().line);
  }
  return *extra.writes;
}

void add_writes_of_turn(FibrilRecord& fibril, std::unique_ptr<WriteBuffer> writes, std::string_view encoded, std::string_view node,
                        std::uint32_t first_line) {
  if (has_writes(fibril)) {
    fibril.extra_->writes->merge(encoded, node);
    return;
  }
  fibril.extra().writes = std::move(writes);
  begin_batch(*fibril.extra_, first_line);
}

void Processor::start_flush(FibrilRecord& fibril) {
  cancel_commit_timer(fibril);
  send_writes(open_call(fibril, FibrilState::flushing));
}

void Processor::on_verdict(PendingCall& call, const Reply& reply) {
  if (call.fibril) call.fibril->extra().commit.exit_delay.reset();
  if (!call.fibril || call.fibril->state == FibrilState::calling) return on_reply(call, reply);
  FibrilRecord& fibril = *close_call(call);
  CommitSchedule& commit = fibril.extra_->commit;
  if (commit.sent_ns != 0) commit.last_duration_ns = monotonic_ns() - commit.sent_ns;
  const bool is_killed = commit.killed_ns != 0;
  commit.sent_ns = commit.killed_ns = 0;
  cancel_commit_timer(fibril);
  if (!reply) {
    const Failure& failure = reply.error();
    if (fibril.state == FibrilState::ending) return finish_unflushed(fibril, {failure.kind, with_line(fibril, failure.message)});
    return resume_error(fibril, failure.kind, with_line(fibril, failure.message), failure.code);
  }
  if (fibril.state != FibrilState::ending) return resume_again(fibril);
  const SessionState& session = *fibril.part->session;
  // One that had already ended when the kill came still sends its result, unless its whole cell is being ended.
  if (is_killed && (!has_run_to_end(fibril) || session.is_cancelled(fibril) || (fibril.is_root && session.trouble))) return terminate(fibril);
  finish(fibril, fibril.failed);
}

bool Processor::is_commit_due(FibrilRecord& fibril) {
  if (!has_writes(fibril)) return false;
  CommitSchedule& commit = fibril.extra_->commit;
  set_commit_timer(fibril, commit.due_ns);
  if (commit.due_ns > now_ns_) return false;
  commit.was_ever_due = true;
  return true;
}

// The timer is due at once, and starts the flush while the source waits.
bool FibrilHost::pauses_live_read(vm::Fibril& vm) {
  const AttachedSection attached;
  return processor_.is_commit_due(record_of(vm));
}

void Processor::set_commit_timer(FibrilRecord& fibril, std::uint64_t deadline_ns) {
  Timer& timer = fibril.extra_->commit.timer;
  if (timer.is_set()) return;
  timer.owner = &fibril;
  timers_.add(timer, deadline_ns);
  ++fibril.part->outside;
}

void Processor::cancel_commit_timer(FibrilRecord& fibril) {
  Timer& timer = fibril.extra_->commit.timer;
  if (!timer.is_set()) return;
  timers_.cancel(timer);
  external_done(fibril);
}

// A fibril that is not waiting now finds its batch due at its next receive or read.
void Processor::on_commit_timer(FibrilRecord& fibril) {
  external_done(fibril);
  CommitSchedule& commit = fibril.extra_->commit;
  if (commit.killed_ns != 0) {
    if (may_wait_for_last_writes(SteadyTime(std::chrono::nanoseconds(commit.killed_ns))))
      return set_commit_timer(fibril, now_ns_ + last_verdict_look_ns);
    scheduler_.options().cancel_calls(fibril.id);
    const Failure silence{ErrorKind::store_error, "a fibril was stopped, and its last writes may be lost, because the store has not confirmed them"};
    return on_verdict(*std::shared_ptr<PendingCall>(fibril.extra_->call), std::unexpected(silence));
  }
  if (fibril.state == FibrilState::at_channel && fibril.dying == FibrilRecord::Dying::no && has_writes(fibril)) return receive_anew(fibril);
  if (fibril.state != FibrilState::streaming || !has_writes(fibril)) return;
  commit.was_ever_due = true;
  close_call(*std::shared_ptr<PendingCall>(fibril.extra_->call));
  start_flush(fibril);
}

bool FibrilHost::flush_first(HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_transacting(fibril)) [[unlikely]] {
    refuse_in_transaction(fibril);
    return true;
  }
  if (!has_writes(fibril)) [[likely]]
    return false;
  processor_.start_flush(fibril);
  return true;
}

HostStatus FibrilHost::write(HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (!call.result_unused) {
    if (flush_first(call)) return HostStatus::blocked;
    buffer_write(buffer_for_write(fibril), call, operation);
    send_writes(processor_.open_call(fibril, FibrilState::calling), call.result_type);
    return HostStatus::blocked;
  }
  if (has_writes(fibril) && fibril.extra_->writes->is_full() && flush_first(call)) return HostStatus::blocked;
  buffer_write(buffer_for_write(fibril), call, operation);
  *call.result = 0;
  return HostStatus::done;
}

// True: its end waits for the verdict, and then terminate() or finish() is called again.
bool Processor::flush_at_end(FibrilRecord& fibril, bool is_killed) {
  if (!has_writes(fibril)) return false;
  cancel_commit_timer(fibril);
  const FibrilState state = fibril.state;
  const std::shared_ptr<PendingCall> call = open_call(fibril, FibrilState::ending);
  // No checkpoint is taken while a cell is being ended. The one that records the end commits these writes.
  if (journal_ && (is_killed || fibril.part->session->is_in_trouble.load(std::memory_order_relaxed))) {
    hold_writes(*journal_, call, nullptr);
    close_call(*call)->state = state;
    return false;
  }
  send_writes(call);
  if (is_killed) kill_after_verdict(fibril);
  return true;
}

void Processor::kill_after_verdict(FibrilRecord& fibril) {
  CommitSchedule& commit = fibril.extra_->commit;
  if (commit.killed_ns == 0) commit.killed_ns = monotonic_ns();
  fibril.state = FibrilState::ending;
  set_commit_timer(fibril, commit.killed_ns + last_verdict_look_ns);
}

// Its last writes could not be made: it has failed, whatever it came to.
void Processor::finish_unflushed(FibrilRecord& fibril, Trouble why) {
  SessionState& session = *fibril.part->session;
  fibril.failed = true;
  if (fibril.is_root) {
    session.set_trouble(std::move(why));
    session.root_state = SessionState::Root::unflushed;
    return;
  }
  send_error(fibril, vm::make_error(vm::heap_of(*fibril.vm), why.kind, why.message), false);
  destroy(fibril);
}

}  // namespace m31::runtime
