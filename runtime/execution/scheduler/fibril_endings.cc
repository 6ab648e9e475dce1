// The part of Processor that ends a fibril: sending its last message, killing it in each of its states, and freeing it.
#include "kernel/base/ensure.h"
#include "kernel/vm/held.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/rows_lost.h"
#include "runtime/execution/channels/exit_message.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/channels/send_errors.h"
#include "runtime/execution/fault_injection/replay.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/inspect/failed_row.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/isolation/secrets/sealed_run.h"

namespace m31::runtime {
namespace {

constexpr std::size_t heap_bytes_freed_at_once = std::size_t{64} << 10;

bool is_send_error(vm::Slot error, std::string_view message) {
  if (!vm::is_error_kind(error, ErrorKind::closed)) return false;
  const vm::Held closed = vm::held(error);
  return closed.type->decl->module == "errors" && vm::text_of(vm::field_slot(closed.value, 0)) == message;
}

// Who was killed, ended by a limit of its sandbox, or left alone at its channels has made no error that anybody must
// hear of.
bool was_ended(const FibrilRecord& fibril) {
  if (vm::is_killed(*fibril.vm)) return true;
  const vm::Slot error = vm::error(*fibril.vm);
  if (is_cleaning_up(fibril) && vm::is_error_kind(error, ErrorKind::killed)) return true;
  if (is_send_error(error, ended_channel_message)) return false;  // Its receiver did not leave, and misses the message.
  if (is_send_error(error, closed_end_message)) return false;  // It had closed its own sender, so the message is lost.
  return vm::is_error_kind(error, ErrorKind::ended) || vm::is_error_kind(error, ErrorKind::closed) ||
         (fibril.sandbox && vm::is_error_kind(error, ErrorKind::limit_exceeded));
}

}  // namespace

// After the last instruction: what is buffered goes out, the result or the error is sent, the ends are dropped.
void Processor::finish(FibrilRecord& fibril, bool failed) {
  SessionState& session = *fibril.part->session;
  if (journal_) journal_->changed(fibril);
  if (traces_) trace(fibril, failed ? "failed" : "ended");
  fibril.failed = failed;
  if (failed && fibril.is_recorded) fibril.extra_->spans->fails(vm::error(*fibril.vm));
  if (is_transacting(fibril))
    fibril.extra_->transaction.reset();     // It was killed there, and a root fibril goes on with the next cell.
  if (flush_at_end(fibril, false)) return;  // comes back when the verdict is in
  const bool is_ended = failed && was_ended(fibril);
  // Only a new error in one of its `finally` blocks is worth a report.
  if (is_cleaning_up(fibril) && vm::is_stopping(*fibril.vm) && (!failed || is_ended) &&
      !(fibril.is_root && session.trouble))
    return dispose(fibril);
  const bool is_heard = failed && fibril.sandbox && host_.tell_failure(fibril);
  if (fibril.is_root) {
    fibril.state = FibrilState::ending;
    session.root_state = failed ? SessionState::Root::trapped : SessionState::Root::done;
    return;
  }
  if (failed && !is_ended) note_failed_row(fibril);
  send_exit_message(fibril, failed, is_heard || is_ended);
  free_values(fibril);
  destroy(fibril);
}

// In its turn; nobody looks at them any more.
void Processor::free_values(FibrilRecord& fibril) {
  if (vm::used_bytes(*fibril.vm) <= large_heap_bytes) return;
  fibril.state = FibrilState::ending;
  const DetachedSection detached(fibril);
  vm::free_values(*fibril.vm);
}

void Processor::send_error(FibrilRecord& fibril, vm::Slot error, bool is_heard) {
  std::uint64_t packed = 0;
  try {
    packed = pack_error(fibril, error, is_heard);
  } catch (const std::bad_alloc&) {
    packed = pack(vm::heap_of(*fibril.vm), vm::memory_error(), true);
  }
  if (!is_heard && fails_scope(fibril, packed)) return;
  if (!fibril.out || fibril.is_unwatched) return discard_packed(packed, true);  // which tells of it
  SessionState& session = *fibril.part->session;
  session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
  if (FibrilSpans* spans = spans_of(fibril)) spans->sends_last_message(*fibril.out);
  deliver_exit_message(*fibril.out, packed, true, true, &session);
}

void Processor::send_exit_message(FibrilRecord& fibril, bool failed, bool is_heard) {
  vm::Heap& heap = vm::heap_of(*fibril.vm);
  // A result that is a persisted table is only fetched here.
  const auto fail_with = [&](const vm::RowsLost& lost) {
    vm::replace_error(*fibril.vm, ErrorKind::io_error, lost.what());
    send_exit_message(fibril, true, is_heard);
  };
  if (fibril.extra_ && fibril.extra_->answers) {
    const bool is_ref = failed || fibril.extra_->answers->is_ref;
    std::uint64_t packed = 0;
    try {
      packed = failed ? pack_error(fibril, vm::error(*fibril.vm), is_heard)
                      : pack(heap, vm::unpacked_result(*fibril.vm), is_ref);
    } catch (const std::bad_alloc&) {
      return answer(fibril, pack(heap, vm::memory_error(), true), true, true);
    } catch (const vm::RowsLost& lost) {
      return fail_with(lost);
    }
    return answer(fibril, packed, is_ref, failed);
  }
  if (failed) return send_error(fibril, vm::error(*fibril.vm), is_heard);
  if (!fibril.out) return;
  Channel& out = *fibril.out;
  try {
    tell_result(fibril, out);
  } catch (const std::bad_alloc&) {
    send_error(fibril, vm::memory_error(), is_heard);
  } catch (const vm::RowsLost& lost) {
    fail_with(lost);
  }
}

void Processor::tell_result(FibrilRecord& fibril, Channel& out) {
  vm::Heap& heap = vm::heap_of(*fibril.vm);
  const std::optional<vm::Slot> message = exit_message_of(*fibril.vm, *fibril.instance);
  if (!message) return;
  const vm::Slot value = *message;
  const bool is_reference = out.carries_references();
  std::uint64_t packed = 0;
  if (is_large(heap, value, is_reference)) {
    const DetachedSection detached(fibril);
    packed = journal_ ? 0 : pack_by_hand_over(heap, value);  // A checkpoint could not read that message.
    if (!packed) packed = pack(heap, value, true);
  } else {
    packed = pack(heap, value, is_reference);
  }
  if (FibrilSpans* spans = spans_of(fibril)) spans->sends_last_message(out);
  deliver_exit_message(out, packed, false, is_reference);
}

void Processor::destroy(FibrilRecord& fibril) {
  SessionState& session = *fibril.part->session;
  ENSURE(!fibril.waiter.is_linked(), fibril.id);
  if (fibril.extra_ && fibril.extra_->answers) {
    vm::Heap& heap = vm::heap_of(*fibril.vm);
    answer(fibril, pack(heap, vm::make_error(heap, ErrorKind::killed, "the sandbox's hook was terminated"), true), true,
           true);
  }
  if (fibril.extra_ && fibril.extra_->opened) [[unlikely]]
    abandon_scope(fibril);
  if (journal_) journal_->ended(fibril);
  vm::destroy(fibril.vm);  // drops every end it held
  SandboxAccounting(fibril).leave();
  if (fibril.out) fibril.out->sender_end.drop();
  if (fibril.in) fibril.in->receiver_end.drop();
  const Cell& cell = *fibril.cell;
  if (fibril.extra_ && fibril.extra_->is_of_service) --cell.service_fibrils;
  release(fibril);
  records_.destroy(&fibril);
  const bool is_awaited =
      cell.fibrils.fetch_sub(1, std::memory_order_acq_rel) == 1 && cell.is_stopped.load(std::memory_order_relaxed);
  Processor* home = session.home;  // the session may be gone once its last fibril is
  if ((session.fibrils.fetch_sub(1, std::memory_order_acq_rel) == 1 || is_awaited) && home != this) home->interrupt();
}

void Processor::begin_cleanup(FibrilRecord& fibril) {
  fibril.extra().stopped_at = std::chrono::steady_clock::now();
  fibril.extra_->log.reset();
  fibril.is_paused = false;
  fibril.part->session->has_stopped_fibrils = true;
}

// A stop must not cut a `finally` block short that has already begun.
bool Processor::finishes_finally(FibrilRecord& fibril) {
  const SessionState& session = *fibril.part->session;
  if (!session.is_cancelled(fibril) || !session.may_run_finally(fibril) || !vm::stop_after_finally(*fibril.vm))
    return false;
  begin_cleanup(fibril);
  return true;
}

void Processor::terminate(FibrilRecord& fibril) {
  if (fibril.is_restarting) return restart(fibril);
  const bool is_unheard = fibril.part->session->is_cancelled(fibril);
  if (is_unheard && fibril.part->session->may_run_finally(fibril)) {
    if (vm::can_run(*fibril.vm) && finishes_finally(fibril)) return make_runnable(fibril);
    if (vm::stop_through_finally(*fibril.vm)) {
      begin_cleanup(fibril);
      fibril.extra_->transaction.reset();
      fibril.extra_->pending_message.reset();
      fibril.extra_->sealed_run.reset();
      return make_runnable(fibril);
    }
  }
  const bool has_why = vm::is_killed(*fibril.vm) || (fibril.sandbox && fibril.sandbox->over());
  if (has_why && !has_run_to_end(fibril) && !is_unheard) return make_runnable(fibril);  // it says why
  // During a replay, the store may already have a flush with the same token and more writes.
  const bool is_replaying = fibril.extra_ && fibril.extra_->log && fibril.extra_->log->is_replaying();
  if (!is_replaying && flush_at_end(fibril, true)) return;  // comes back when the verdict is in
  // A session ends all its fibrils at once, and freeing a hundred heaps lasts: each is freed when it is the fibril's
  // turn.
  if (is_unheard && !fibril.is_root && !(fibril.extra_ && fibril.extra_->answers)) {
    if (fibril.state == FibrilState::runnable)
      free_values(fibril);
    else if (vm::used_bytes(*fibril.vm) > heap_bytes_freed_at_once)
      return make_runnable(fibril);
  }
  dispose(fibril);
}

// The root of a cell is kept: its session reads what it leaves behind.
void Processor::dispose(FibrilRecord& fibril) {
  if (!fibril.is_root) return destroy(fibril);
  SessionState& session = *fibril.part->session;
  if (session.trouble) {
    vm::kill(*fibril.vm, session.trouble->kind, session.trouble->message);
    make_runnable(fibril);
  } else {
    fibril.state = FibrilState::ending;
    session.root_state = SessionState::Root::interrupted;
  }
}

void Processor::forget_root(FibrilRecord& fibril) {
  ENSURE(fibril.is_root && fibril.state == FibrilState::ending, fibril.id);
  if (fibril.extra_ && fibril.extra_->opened) abandon_scope(fibril);
  if (journal_) journal_->ended(fibril);
  fibril.cell->fibrils.fetch_sub(1, std::memory_order_acq_rel);
  fibril.part->session->fibrils.fetch_sub(1, std::memory_order_acq_rel);
  SandboxAccounting(fibril).leave();
  release(fibril);
  records_.destroy(&fibril);
}

void Processor::kill(FibrilRecord& fibril) {
  if (journal_) journal_->changed(fibril);
  const bool is_waiting = fibril.state > FibrilState::held && fibril.state != FibrilState::offloaded &&
                          fibril.state != FibrilState::ending && fibril.dying == FibrilRecord::Dying::no;
  if (is_waiting && finishes_finally(fibril)) return;
  switch (fibril.state) {
    case FibrilState::running:
      fibril.kill_pending = true;
      return;  // it is detached: dies when it waits, or its turn comes
    case FibrilState::runnable:
      return;  // dies when its turn comes
    case FibrilState::held:
      break;
    case FibrilState::at_channel:
      if (fibril.waits_anew) fibril.kill_pending = true;
      if (fibril.dying != FibrilRecord::Dying::no || !call_back_waiter(fibril)) return;
      if (fibril.waiter.sends) discard_packed(fibril.waiter.value, fibril.waiter.channel->carries_references());
      break;
    case FibrilState::colocating:
      fibril.dying = FibrilRecord::Dying::waits_for_one;
      return;
    case FibrilState::selecting:
      if (fibril.extra().timer.is_set()) external_done(fibril);
      leave_select(fibril);
      break;
    case FibrilState::sleeping:
      timers_.cancel(fibril.extra().timer);
      external_done(fibril);
      break;
    case FibrilState::offloaded:
      if (!offloader_->withdraw_to_kill(fibril)) return;
      break;
    case FibrilState::calling:
    case FibrilState::streaming:
    case FibrilState::flushing:
    case FibrilState::ending:
      if (!fibril.extra_ || !fibril.extra_->call) return;  // a root that has ended already
      if (fibril.extra_->commit.sent_ns != 0 && !fibril.is_restarting) return kill_after_verdict(fibril);
      scheduler_.options().cancel_calls(fibril.id);
      close_call(*std::shared_ptr<PendingCall>(fibril.extra_->call));
      break;
  }
  terminate(fibril);
}

void Processor::end(FibrilRecord& fibril, ErrorKind kind, std::string_view message) {
  if (fibril.state == FibrilState::ending) return;  // it has ended, but for its last writes
  if (journal_) journal_->changed(fibril);
  if (fibril.is_detached) {
    fibril.extra().ended = std::make_unique<Trouble>(kind, std::string(message));
    fibril.kill_pending = true;
    return;
  }
  vm::kill(*fibril.vm, kind, message);
  kill(fibril);
}

void Processor::set_paused(FibrilRecord& fibril, bool paused) {
  if (journal_) journal_->changed(fibril);
  fibril.is_paused = paused;
  if (fibril.extra_ && fibril.extra_->resident) fibril.extra_->resident->set_paused(paused);
  if (!paused && fibril.extra_) fibril.extra_->pause_token.reset();
  if (!paused && fibril.state == FibrilState::held) make_runnable(fibril);
  if (!paused || fibril.state != FibrilState::offloaded) return;
  offloader_->withdraw(fibril);
  make_runnable(fibril);
}

// Who looks at a waiter owns it: the home first.
bool Processor::call_back_waiter(FibrilRecord& fibril) {
  Waiter& waiter = fibril.waiter;
  if (waiter.channel->home() == this && waiter.is_linked()) {
    waiter.channel->withdraw(waiter);
    return true;
  }
  // It is lent out, or on its way. The withdrawal takes the queue that it took.
  fibril.dying = FibrilRecord::Dying::waits_for_both;
  post(scheduler_.processor(waiter.lent_to), {.kind = MessageKind::withdraw, .subject = &waiter});
  return false;
}

// One of the two things that such a fibril waits for has come: its waiter, or the word that the withdrawal was seen.
void Processor::came_back(FibrilRecord& fibril) {
  if (fibril.dying == FibrilRecord::Dying::waits_for_both) {
    fibril.dying = FibrilRecord::Dying::waits_for_one;
    return;
  }
  if (std::exchange(fibril.waits_anew, false)) {
    if (fibril.kill_pending) return finish_wait(fibril.waiter);  // killed meanwhile: comes here again
    fibril.dying = FibrilRecord::Dying::no;
    return fibril.waiter.outcome == WaitOutcome::withdrawn ? resume_again(fibril) : finish_wait(fibril.waiter);
  }
  fibril.dying = FibrilRecord::Dying::no;
  terminate(fibril);
}

}  // namespace m31::runtime
