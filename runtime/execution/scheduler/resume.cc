// A fibril's wait has ended: what it waited for becomes the outcome of its host call, and it can run again. The one
// way back for every wait, so that what fibrils are told can be logged in one place.
#include "kernel/vm/http_reply.h"
#include "kernel/vm/raise.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/fault_injection/replay.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/fibrils/unreceived.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {

namespace {
ReplayLog* log_of(FibrilRecord& fibril) { return fibril.extra_ ? fibril.extra_->log.get() : nullptr; }

// For the tape of the sandbox around it, and for its spans.
[[gnu::always_inline]] inline void note(FibrilRecord& fibril, const types::Type* type, vm::Slot value, bool failed) {
  if (!fibril.extra_) return;
  if (fibril.extra_->recording) [[unlikely]] note_outcome(fibril, type, value, failed);
  if (fibril.is_recorded) [[unlikely]] fibril.extra_->spans->wakes(failed ? value : 0);
}
}  // namespace

std::shared_ptr<PendingCall> Processor::open_call(FibrilRecord& fibril, FibrilState state) {
  block_on_external(fibril, state);
  auto call = std::make_shared<PendingCall>();
  call->processor = this;
  call->fibril = &fibril;
  fibril.extra().call = call;
  return call;
}

FibrilRecord* Processor::close_call(PendingCall& call) {
  FibrilRecord* fibril = call.fibril;
  if (!fibril) return nullptr;
  call.fibril = nullptr;
  fibril->extra().call.reset();
  external_done(*fibril);
  if (journal_) [[unlikely]]
    journal_->answered(*fibril);
  return fibril;
}

void Processor::poll_for_reply(PendingCall& call) {
  call.polled_since_ns = monotonic_ns();
  reply_polling_.wait_began(call.polled_since_ns);
}

void Processor::on_reply(PendingCall& call, const Reply& reply) {
  if (call.polled_since_ns) reply_polling_.wait_ended(monotonic_ns() - call.polled_since_ns);
  FibrilRecord* fibril = close_call(call);
  if (!fibril) return;
  if (reply) return resume(*fibril, *reply);
  if (reply.error().ends_caller) {
    vm::kill(*fibril->vm, reply.error().kind, reply.error().message);
    make_runnable(*fibril);                      // its next run is its end
  } else {
    const Failure& failure = reply.error();
    vm::Heap& heap = vm::heap_of(*fibril->vm);
    resume_error(*fibril, vm::error_with_reply(heap, vm::make_error(heap, failure.kind, failure.message, failure.code), failure.http_reply));
  }
}

void Processor::resume(FibrilRecord& fibril, vm::Slot value) {
  complete(fibril, value);
  make_runnable(fibril);
}

void Processor::complete(FibrilRecord& fibril, vm::Slot value) {
  note(fibril, vm::pending_type(*fibril.vm), value, false);
  if (ReplayLog* log = log_of(fibril)) {
    const bool is_ref = vm::pending_type(*fibril.vm)->is_ref;
    if (is_ref && value) {
      vm::Root root(vm::heap_of(*fibril.vm), value);
      log->record_value(vm::heap_of(*fibril.vm), root.get(), true);
      value = root.get();
    } else {
      log->record_value(vm::heap_of(*fibril.vm), value, is_ref);
    }
  }
  vm::complete(*fibril.vm, value);
}

void Processor::resume(FibrilRecord& fibril, const data::Datum& value) {
  resume_with(fibril, [&] { return vm::build(vm::heap_of(*fibril.vm), vm::pending_type(*fibril.vm), value); });
}

void Processor::resume_select(FibrilRecord& fibril, std::uint32_t arm, vm::Slot message, bool is_ref) {
  complete_select(fibril, arm, message, is_ref);
  make_runnable(fibril);
}

void Processor::complete_select(FibrilRecord& fibril, std::uint32_t arm, vm::Slot message, bool is_ref) {
  if (ReplayLog* log = log_of(fibril)) {
    vm::Root root(vm::heap_of(*fibril.vm), is_ref ? message : 0);
    log->record_select(vm::heap_of(*fibril.vm), arm, message, is_ref);
    if (is_ref) message = root.get();
  }
  if (FibrilSpans* spans = spans_of(fibril)) spans->wakes();
  vm::complete_select(*fibril.vm, arm, message);
}

// At the beginning of its slice, so that others run while the message is copied.
void Processor::copy_in_pending_message(FibrilRecord& fibril) {
  const std::unique_ptr<PendingMessage> pending_message = std::move(fibril.extra_->pending_message);
  vm::Slot value = 0;
  {
    const DetachedSection detached(fibril);
    try {
      value = unpack(vm::heap_of(*fibril.vm), std::exchange(pending_message->packed, 0), true);
    } catch (const std::bad_alloc&) {
      return vm::fail(*fibril.vm, vm::memory_error());
    }
  }
  pending_message->is_select ? complete_select(fibril, pending_message->arm, value, true) : complete(fibril, value);
}

void Processor::resume_error(FibrilRecord& fibril, vm::Slot received, std::vector<vm::FrameInfo> raised_at) {
  vm::Slot boxed = open_error(received, raised_at);
  if (fibril.sandbox)  // The error may come from a hook outside it.
    for (vm::FrameInfo& frame : raised_at) frame.variables.reset();
  note(fibril, types::basic(types::TypeKind::any), boxed, true);
  if (ReplayLog* log = log_of(fibril)) {
    vm::Root root(vm::heap_of(*fibril.vm), boxed);
    log->record_error(vm::heap_of(*fibril.vm), boxed);
    boxed = root.get();
  }
  vm::fail(*fibril.vm, boxed, std::move(raised_at));
  make_runnable(fibril);
}

void Processor::resume_error(FibrilRecord& fibril, ErrorKind kind, std::string_view message, std::int64_t code) {
  resume_error(fibril, vm::make_error(vm::heap_of(*fibril.vm), kind, message, code));
}

// The error of another fibril, found in its call by the fibril that has just blocked for it; or a logged one, which
// needs no second entry.
void Processor::raise_in(FibrilRecord& fibril, vm::Slot boxed) {
  if (replayed_error_) {
    replayed_error_ = false;
    vm::fail(*fibril.vm, boxed);
    make_runnable(fibril);
  } else {
    resume_error(fibril, boxed);
  }
}

// The host call or native word that waited is done again.
void Processor::resume_again(FibrilRecord& fibril) {
  if (FibrilSpans* spans = spans_of(fibril)) spans->wakes();
  vm::retry(*fibril.vm);
  make_runnable(fibril);
}

}  // namespace m31::runtime
