// Spawn: a new fibril on this processor, with copies of its arguments and of the globals that its code reads, and
// two buffered channels between it and its parent.
#include "kernel/base/ensure.h"
#include "kernel/vm/lazy_stream.h"
#include "runtime/channels/message_copy.h"
#include "runtime/fibrils/fibril_host.h"
#include "runtime/fibrils/new_fibril.h"
#include "runtime/fibrils/offload_record.h"
#include "runtime/inspect/error_report.h"
#include "runtime/inspect/tracing.h"
#include "runtime/node/node.h"
#include "runtime/sandbox/sandbox.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/sandbox_accounting.h"
#include "runtime/scheduler/scheduler.h"
#include "runtime/scheduler/session_state.h"

#include <cstdio>
#include <optional>
#include <string>

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

#ifdef M31_TORMENT
constexpr std::uint32_t spawn_capacity = 1;
#else
constexpr std::uint32_t spawn_capacity = 64;  // messages before a sender to its parent or child has to wait
#endif

}  // namespace

std::string name_of(const FibrilRecord& fibril) {
  char id[24];
  std::snprintf(id, sizeof id, "#%llx", static_cast<unsigned long long>(fibril.id >> 32));
  return (fibril.instance ? fibril_name_for(*fibril.instance) : std::string("fibril")) + id;
}

bool is_muted(const FibrilRecord& fibril) { return fibril.sandbox && !fibril.sandbox->may_print(); }

HostStatus FibrilHost::spawn(HostCall& call, const code::FnCode* code) {
  const AttachedSection attached;
  processor_.scheduler().stall_monitor().begin();
  if (flush_first(call)) return HostStatus::blocked;
  FibrilRecord& parent = record_of(call.fibril);
  SessionState& session = *parent.part->session;

  // Beyond what the function takes: first the sandbox that the child runs in, or the node that it is to run on.
  const bool has_more = code && call.arg_count == code->instance->parameter_count + 1;
  const bool has_wish = has_more && call.types[0]->kind == types::TypeKind::string, is_boxed = has_more && !has_wish;
  const std::string wish(has_wish ? vm::text_of(call.args[0]) : "");
  Sandbox* sandbox = is_boxed ? static_cast<Sandbox*>(vm::as<vm::Handle>(call.args[0])->object) : parent.sandbox;
  if (!is_boxed && sandbox)
    if (std::string why = sandbox->refusal("sys"); !why.empty()) return call.raise(ErrorKind::denied, why);
  if (is_boxed) {
    if (sandbox->is_revoked()) return call.raise(ErrorKind::denied, sandbox->refusal("sys"));
    if (const Sandbox* over = sandbox->over()) return call.raise(over->end_kind(), over->end_message());
  }
  HostStatus asked = HostStatus::done;
  if (parent.sandbox &&
      ask_to_spawn(call, parent.sandbox, fibril_name_for(*(code ? code : code_of(call.args[0]))->instance), asked))
    return asked;
  if (sandbox)
    if (const Sandbox* refusing = sandbox->try_charge(Resource::fibrils, 1)) {
      // Who is outside of the sandbox that is full may catch it; who is inside is the offender.
      if (!parent.sandbox || !parent.sandbox->is_inside(*refusing))
        return call.raise(ErrorKind::limit_exceeded, refusing->describe(Resource::fibrils));
      return end_offender(call, refusing->describe(Resource::fibrils));
    }

  const std::uint64_t number = session.fibrils.fetch_add(1, std::memory_order_relaxed);
  if (number >= session.fibrils_max) {
    session.fibrils.fetch_sub(1, std::memory_order_relaxed);
    if (sandbox) sandbox->refund(Resource::fibrils, 1);
    // Not for the fibril alone, and not to be caught: its whole cell ends.
    const std::string message =
        "the limit of " + std::to_string(session.fibrils_max) + " fibrils (--fibrils) was reached: " +
        (is_muted(parent) ? "a fibril in a sandbox" : "fibril " + name_of(parent)) + " cannot spawn another";
    processor_.report_trouble(session, {ErrorKind::limit_exceeded, message});
    return call.raise(ErrorKind::limit_exceeded, message);
  }

  const vm::Slot closure = code ? 0 : call.args[0];
  if (!code) code = code_of(closure);
  Unborn child(session, sandbox);
  child.vm = vm::make_fibril(code, {});
  {
    std::optional<DetachedSection> detached;  // while large values are copied
    if (vm::used_bytes(call.fibril) > large_heap_bytes) detached.emplace(parent, false);  // perhaps there are none
    std::uint32_t at = 0;
    for (std::uint32_t i = closure || has_more ? 1 : 0; i < call.arg_count; ++i, ++at)
      give_argument(*child.vm, at, call.args[i], call.types[i]->is_ref);
    if (closure) give_captures(*child.vm, closure);
    give_globals(*child.vm, call.fibril, *code->instance, *parent.cell);
    // `parallel` hands its stream to a fibril.
    for (const code::FnCode* resting : vm::resting_functions(vm::heap_of(*child.vm)))
      give_globals(*child.vm, call.fibril, *resting->instance, *parent.cell);
  }
  Channel* const in = processor_.make_channel(spawn_capacity, code->instance->in && code->instance->in->is_ref);
  Channel* const out = processor_.make_channel(spawn_capacity, code->instance->out && code->instance->out->is_ref);
  const vm::Slot ends = pair_of_handles(vm::heap_of(call.fibril), *in, *out);  // the last that may lack memory

  FibrilRecord& fibril =
      *processor_.make_record(child.born(), session, parent.cell, child_id(parent.id, parent.spawned++));
  fibril.instance = code->instance;
  fibril.is_unwatched = call.result_unused;
  if (processor_.scheduler().long_running_functions().contains(code->instance)) {
    fibril.is_long_running = true;
    fibril.long_steps = FibrilRecord::long_steps_expected;
  }
  fibril.parent = parent.id;
  if (has_wish && node_of(parent).constellation()) {
    fibril.extra().offload = std::make_unique<OffloadRecord>();
    fibril.extra().offload->wish = wish;
    fibril.extra().offload->stays_for_good = wish == "here";
  }
  if (parent.extra_ && has_observer(parent)) [[unlikely]]
    hand_down_tracing(parent, fibril);
  if (sandbox) {
    SandboxAccounting(fibril).enter(*sandbox);
    if (std::string track = track_in(sandbox, &parent); !track.empty()) fibril.extra().track = std::move(track);
  }
  processor_.begin_log(fibril);
  if (processor_.traces_) processor_.trace(fibril, "spawned by", &parent);
  fibril.in = in;
  fibril.out = out;
  if (sandbox) {
    fibril.in->charge_to(*sandbox, false);
    fibril.out->charge_to(*sandbox, false);
  }
  fibril.in->receiver_end.retain();
  fibril.out->sender_end.retain();
  *call.result = ends;
  processor_.requeue(fibril);
  return HostStatus::done;
}

}  // namespace m31::runtime
