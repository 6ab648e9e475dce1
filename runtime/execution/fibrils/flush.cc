// Buffered writes: an fs.invoke, fs.put or fs.delete whose result is not used changes the fibril's buffer only. What is
// buffered leaves as one flush with one token before any act that others can see (send, spawn, print, a driver's call),
// at the end of a `try` that catches StoreError, and at the fibril's end, by a raise too; a kill loses it. The store knows the tokens it has seen, so
// a fibril that is started again and flushes the same again changes nothing.
#include "kernel/vm/raise.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/store_write.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/node/node.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

FsDriver& fs_driver(const FibrilRecord& fibril) { return static_cast<FsDriver&>(*node_of(fibril).driver("fs")); }

Flush take_writes(FibrilRecord& fibril, bool may_be_summed) {
  WriteBuffer& writes = *fibril.extra().writes;
  Flush flush = may_be_summed && fs_driver(fibril).adds_up(writes.incremented_spaces()) ? writes.take_increments() : writes.take();
  flush.branch = view_in(fibril.sandbox).branch;
  flush.made_up = fibril.part->session->made_up;
  flush.refusal = refusal_to_write(fibril);
  flush.own_node = node_of(fibril).author_name();
  return flush;
}

// Says where the writes that could not be made were written.
std::string with_line(const FibrilRecord& fibril, const std::string& message) {
  const std::uint32_t line = fibril.extra_->first_write_line;
  return line ? message + " (in the writes made from line " + std::to_string(line) + " on)" : message;
}

// With a `result_type`, the reply is the record that the last write has left.
void send_writes(const std::shared_ptr<PendingCall>& pending, const types::Type* result_type = nullptr) {
  FibrilRecord& fibril = *pending->fibril;
  if (Journal* const journal = pending->processor->journal()) {
    if (!result_type && journal->postpones_flush(pending)) return;
    const Call call{.result_type = result_type, .fibril = fibril.id, .made_up = fibril.part->session->made_up};
    return journal->hold(pending, {StoreWrite::Kind::flush, call, {}, take_writes(fibril, false), result_type != nullptr});
  }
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

std::string refusal_to_write(const FibrilRecord& fibril) { return fibril.part->session->made_up->refusal(fibril.cell->generation); }

bool has_writes(const FibrilRecord& fibril) {
  return fibril.extra_ && fibril.extra_->writes && !fibril.extra_->writes->empty();
}

void FibrilHost::start_flush(FibrilRecord& fibril) { send_writes(processor_.open_call(fibril, FibrilState::flushing)); }

void Processor::on_verdict(PendingCall& call, const Reply& reply) {
  if (!call.fibril || call.fibril->state == FibrilState::calling) return on_reply(call, reply);
  FibrilRecord& fibril = *close_call(call);
  if (reply) return fibril.state == FibrilState::ending ? finish(fibril, fibril.failed) : resume_again(fibril);
  const Failure& failure = reply.error();
  if (fibril.state == FibrilState::ending) return finish_unflushed(fibril, {failure.kind, with_line(fibril, failure.message)});
  resume_error(fibril, failure.kind, with_line(fibril, failure.message), failure.code);
}

bool FibrilHost::flush_first(HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_transacting(fibril)) [[unlikely]] {
    refuse_in_transaction(fibril);
    return true;
  }
  if (!has_writes(fibril)) [[likely]]
    return false;
  start_flush(fibril);
  return true;
}

HostStatus FibrilHost::write(HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilExtra& extra = fibril.extra();
  if (!extra.writes) extra.writes = std::make_unique<WriteBuffer>();
  if (!call.result_unused) {
    if (flush_first(call)) return HostStatus::blocked;
    buffer_write(*extra.writes, call, operation);
    send_writes(processor_.open_call(fibril, FibrilState::calling), call.result_type);
    return HostStatus::blocked;
  }
  if (extra.writes->is_full() && flush_first(call)) return HostStatus::blocked;
  if (extra.writes->empty()) {
    const auto frames = vm::trace(call.fibril);
    extra.first_write_line = frames.empty() ? 0 : frames.front().line;
  }
  buffer_write(*extra.writes, call, operation);
  *call.result = 0;
  return HostStatus::done;
}

// True: its end waits for the verdict, and finish() is called again.
bool Processor::flush_at_end(FibrilRecord& fibril) {
  if (!has_writes(fibril)) return false;
  send_writes(open_call(fibril, FibrilState::ending));
  return true;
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
