// The operations of the fibrils that carry a resident's messages, in the shell and in the resident's process. Its calls
// are those of host_remote.cc.
#include "runtime/base/concurrency/random.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/fibrils/resident_inbox.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

vm::HostStatus return_handle(vm::HostCall& call, vm::HostObject* adopted) {
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), adopted));
}

vm::HostStatus stand_for_resident(vm::HostCall& call) {
  auto* const resident = static_cast<Resident*>(vm::as<vm::Handle>(call.args[0])->object);
  record_of(call.fibril).extra().resident = resident->stop_with_last_owner();
  return call.answer(0);
}

// Raises an error in a fibril that has been waiting for the caller's next message since the previous offer. So the
// caller can discard all that the receiver has sent, between two offers. The result is whether the error is dealt with.
vm::HostStatus offer_error(Processor& here, vm::HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  Channel& out = *fibril.out;
  if (out.home() != &here) {
    here.move_to(fibril, here.scheduler().home_of(out));
    return vm::HostStatus::blocked;
  }
  bool is_awaited = false;
  out.each_waiter([&](const Waiter& waiter) { is_awaited |= !waiter.sends; });
  if (out.has_new_receiver()) is_awaited = false;
  if (is_awaited) here.deliver_exit_message(out, pack(vm::heap_of(call.fibril), call.args[0], true), true, true);
  return call.answer(is_awaited || !out.has_receivers());
}

}  // namespace

vm::HostStatus resident_operation(Processor& here, vm::HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (operation == "resident.standFor") return stand_for_resident(call);
  if (operation == "resident.offerError") return offer_error(here, call);
  if (operation == "resident.outbox") {
    fibril.out->sender_end.retain();
    return return_handle(call, &fibril.out->sender_end);
  }
  if (RemoteCalls* const calls = node_of(fibril).remote_calls(); calls && operation == "resident.make")
    return return_handle(call, new Resident(*calls, random_word() | 1));
  if (ResidentInbox* const inbox = fibril.part->session->inbox; inbox && operation == "resident.receive") {
    inbox->take(here.open_call(fibril, FibrilState::calling));
    return vm::HostStatus::blocked;
  }
  return call.raise(ErrorKind::unknown, std::string(operation) + ": this operation is not available here");
}

}  // namespace m31::runtime
