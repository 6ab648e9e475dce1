// The operations by which functions of the library manage their own fibrils. They need no capability.
#include "kernel/vm/ops.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/fibrils/unreceived.h"
#include "runtime/execution/inspect/error_places.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/function_summary.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

// A sandbox only sees its own fibril's calls, because an error may come from a hook outside it.
data::Datum calls_of_error(const FibrilRecord& fibril, vm::Slot error) {
  std::vector<data::Datum> rows;
  for (const vm::FrameInfo& frame : vm::told(vm::trace_of(*fibril.vm, error))) {
    if (is_users(*frame.function))
      rows.push_back(data::Datum::of_items({data::Datum::of_text(std::string_view(frame.function->name)),
                                            data::Datum::of_text(std::string_view(frame.function->source->name())),
                                            data::Datum::of_int(frame.line)}));
    if (frame.is_outermost && fibril.sandbox) rows.clear();
  }
  return data::Datum::of_items(std::move(rows));
}

}  // namespace

bool keeps_variables(const FibrilRecord& fibril) {
  return fibril.part->session->kept_variables != vm::KeptVariables::none && !is_muted(fibril);
}

vm::KeptVariables FibrilHost::kept_variables(const vm::Fibril& vm) {
  const FibrilRecord& fibril = record_of(vm);
  if (!keeps_variables(fibril)) return vm::KeptVariables::none;
  return fibril.is_root ? fibril.part->session->kept_variables : vm::KeptVariables::copies;
}

vm::HostStatus FibrilHost::own_operation(vm::HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (name == "fibril.breakpoint")
    return flush_first(call) ? vm::HostStatus::blocked : fibril.part->session->breakpoints.reach(processor_, call);
  if (name == "fibril.fingerprint")
    return call.answer(vm::make_string(vm::heap_of(call.fibril), fingerprint_of_call(call.fibril, call.args[0])));
  if (name == "fibril.calls") return return_value(call, calls_of_error(fibril, call.args[0]));
  if (name == "fibril.places")
    return call.answer(
        vm::make_string(vm::heap_of(call.fibril), encode_places(vm::trace_of(call.fibril, call.args[0])), true));
  if (name == "fibril.raise") {
    // The error is raised once the fibril waits, where it still has its arguments.
    processor_.mailbox().post([&here = processor_, pending = processor_.open_call(fibril, FibrilState::calling)] {
      FibrilRecord* const waiting = here.close_call(*pending);
      if (!waiting) return;
      const vm::Slot* const args = vm::pending_args(*waiting->vm);
      here.resume_error(*waiting, args[0], decode_places(vm::text_of(args[1]), *waiting->part->session->code));
    });
    return vm::HostStatus::blocked;
  }
  if (name == "fibril.mayUseAgents") return call.answer(can_use_agents(call.args[0]));
  if (name == "fibril.isParallel")  // See share/m31/parallel_calls.m31.
    return call.answer(fibril.instance && fibril.instance->is_of_library && fibril.instance->name == "_work");
  if (name == "fibril.failedItem") {
    fibril.cell->failed_item.set(
        {headline(vm::read(call.types[0], call.args[0])), std::string(vm::text_of(call.args[1]))});
  } else if (name == "fibril.limit") {
    const auto limit_ns = static_cast<std::uint64_t>(call.args[0]);
    fibril.extra().call_limit.reset(
        limit_ns ? new CallLimit{monotonic_ns() + limit_ns, std::string(vm::text_of(call.args[1]))} : nullptr);
  } else if (name == "fibril.hide") {
    fibril.is_hidden = true;
    if (processor_.offloader()) offload_of(fibril).wishes.anchor = own_node_name;
  } else if (name == "fibril.excuse") {
    std::vector<Channel*> channels(vm::list_count(call.args[0]));
    for (std::size_t i = 0; i < channels.size(); ++i)
      channels[i] = &static_cast<ReceiverEnd*>(vm::as<vm::Handle>(vm::list_at(call.args[0], i))->object)->channel();
    fibril.part->session->errors->excuse(channels);
  }
  *call.result = name == "fibril.same" ? call.args[0] : 0;
  if (name == "fibril.maySpawn") *call.result = !fibril.sandbox || fibril.sandbox->refusal("sys").empty();
  if (name == "fibril.live") *call.result = fibril.cell->has_live_stream.exchange(call.args[0] != 0);
  if (name == "fibril.live" && call.args[0] != 0) fibril.is_awaited = false;
  // The receivers of a channel that lives on another processor cannot be counted here, so there may be one.
  if (name == "fibril.heard") *call.result = !fibril.out->home()->is_attached() || fibril.out->count_of(false) > 0;
  return vm::HostStatus::done;
}

void FibrilHost::limit_call(FibrilRecord& fibril, const std::shared_ptr<PendingCall>& pending) {
  const CallLimit* const limit = fibril.extra().call_limit.get();
  if (!limit) return;
  const std::chrono::nanoseconds left(limit->deadline_ns - std::min(limit->deadline_ns, monotonic_ns()));
  Node& node = node_of(fibril);
  node.io().after(std::chrono::ceil<std::chrono::milliseconds>(left), [&node, waiting = std::weak_ptr(pending)] {
    const auto call = waiting.lock();
    if (!call) return;
    call->processor->deliver([&node, call] {
      if (!call->fibril) return;
      node.cancel_calls(call->fibril->id);
      call->processor->on_reply(
          *call, std::unexpected(Failure{ErrorKind::timeout, call->fibril->extra().call_limit->message}));
    });
  });
}

}  // namespace m31::runtime
