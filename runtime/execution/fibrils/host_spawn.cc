// Spawn: a new fibril on this processor, with copies of its arguments and of the globals that its code reads, and
// two buffered channels between it and its parent.
#include "kernel/vm/environment.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/execution/fibrils/spawn_options.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/tracing.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

#include <fmt/format.h>
#include <optional>
#include <string>

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

std::string plain_name_of(const FibrilRecord& fibril) {
  if (!given_name_of(fibril).empty()) return fibril.extra_->name;
  return fibril.instance ? fibril_name_for(*fibril.instance) : "";
}

std::string name_of(const FibrilRecord& fibril) {
  return fmt::format("{}#{:x}", fibril.instance ? plain_name_of(fibril) : std::string("fibril"), fibril.id >> 32);
}

bool is_muted(const FibrilRecord& fibril) { return fibril.sandbox && !fibril.sandbox->may_print(); }

std::optional<HostStatus> FibrilHost::admit_child(HostCall& call, Sandbox* sandbox, const core::FnInstance& function) {
  FibrilRecord& parent = record_of(call.fibril);
  SessionState& session = *parent.part->session;
  HostStatus asked = HostStatus::done;
  if (parent.sandbox && ask_to_spawn(call, parent.sandbox, fibril_name_for(function), asked)) return asked;
  if (sandbox)
    if (const Sandbox* refusing = sandbox->try_charge(Resource::fibrils, 1)) {
      // Who is outside of the sandbox that is full may catch it; who is inside is the offender.
      if (!parent.sandbox || !parent.sandbox->is_inside(*refusing))
        return call.raise(ErrorKind::limit_exceeded, refusing->describe(Resource::fibrils));
      return end_offender(call, refusing->describe(Resource::fibrils));
    }

  const std::uint64_t number = session.fibrils.fetch_add(1, std::memory_order_relaxed);
  if (!session.fibril_limit.has_room_beyond(number)) {
    session.fibrils.fetch_sub(1, std::memory_order_relaxed);
    if (sandbox) sandbox->refund(Resource::fibrils, 1);
    // Not for the fibril alone, and not to be caught: its whole cell ends.
    const std::string message =
        "the limit of " + std::to_string(session.fibril_limit.most()) + " fibrils (--fibrils) was reached: " +
        (is_muted(parent) ? "a fibril in a sandbox" : "fibril " + name_of(parent)) + " cannot spawn another";
    processor_.report_trouble(session, {ErrorKind::limit_exceeded, message});
    return call.raise(ErrorKind::limit_exceeded, message);
  }
  return std::nullopt;
}

vm::Slot FibrilHost::make_parent_channels(vm::Heap& heap, Child& child) {
  child.in = processor_.make_channel(spawn_capacity, child.function->in && child.function->in->is_ref);
  child.out = processor_.make_channel(spawn_capacity, child.function->out && child.function->out->is_ref);
  return pair_of_ends(heap, *child.in, *child.out);
}

HostStatus FibrilHost::spawn(HostCall& call, const code::FnCode* code) {
  const AttachedSection attached;
  processor_.scheduler().stall_monitor().begin();
  if (flush_first(call)) return HostStatus::blocked;
  FibrilRecord& parent = record_of(call.fibril);

  // Beyond what the function takes: first the sandbox that the child runs in, or its options.
  const bool has_more = code && call.arg_count == code->instance->parameter_count + 1;
  const bool is_boxed = has_more && call.types[0]->kind == types::TypeKind::sandbox;
  SpawnOptions options = has_more && !is_boxed ? SpawnOptions::read(call.types[0], call.args[0]) : SpawnOptions();
  Sandbox* sandbox = is_boxed ? static_cast<Sandbox*>(vm::as<vm::Handle>(call.args[0])->object) : parent.sandbox;
  if (!is_boxed && sandbox)
    if (std::string why = sandbox->refusal("sys"); !why.empty()) return call.raise(ErrorKind::denied, why);
  if (is_boxed) {
    if (sandbox->is_revoked()) return call.raise(ErrorKind::denied, sandbox->refusal("sys"));
    if (const Sandbox* over = sandbox->over()) return call.raise(over->end_kind(), over->end_message());
  }
  if (!options.find_node(parent))
    return call.raise(ErrorKind::not_found,
                      "no node has the name or label `" + printable(options.wishes.on) + "`: see `sys.nodes()`");
  if (const auto refused = admit_child(call, sandbox, *(code ? code : code_of(call.args[0]))->instance))
    return *refused;

  const vm::Slot closure = code ? 0 : call.args[0];
  if (!code) code = code_of(closure);
  Unborn child(*parent.part->session, sandbox);
  child.vm = vm::make_fibril(code, {});
  {
    std::optional<DetachedSection> detached;  // while large values are copied
    if (vm::used_bytes(call.fibril) > large_heap_bytes) detached.emplace(parent, false);  // perhaps there are none
    std::uint32_t at = 0;
    for (std::uint32_t i = closure || has_more ? 1 : 0; i < call.arg_count; ++i, ++at) {
      const bool is_ref = call.types[i]->is_ref;
      vm::Message* const handed = detached && is_ref ? vm::hand_over(vm::heap_of(call.fibril), call.args[i]) : nullptr;
      const vm::Slot value = handed ? vm::attach(vm::heap_of(*child.vm), handed)
                                    : copy_across(vm::heap_of(*child.vm), call.args[i], is_ref);
      vm::argument_slots(*child.vm)[at] = value;
    }
    if (closure) give_captures(*child.vm, closure);
    vm::give_globals(*child.vm, call.fibril, *code->instance);
  }
  options.inherit_from(parent, sandbox);
  Child made{code->instance, parent.cell, sandbox};
  *call.result = make_parent_channels(vm::heap_of(call.fibril), made);  // the last that may lack memory
  start_child(call, child.born(), made, options);
  return HostStatus::done;
}

void FibrilHost::start_child(HostCall& call, vm::Fibril* state, const Child& child, const SpawnOptions& options) {
  FibrilRecord& parent = record_of(call.fibril);
  Sandbox* const sandbox = child.sandbox;
  FibrilRecord& fibril =
      *processor_.make_record(state, *parent.part->session, child.cell, child_id(parent.id, parent.spawned++));
  fibril.instance = child.function;
  fibril.is_unwatched = call.result_unused;
  fibril.is_hidden = parent.is_hidden;
  decide_whether_awaited(fibril, parent);
  if (processor_.scheduler().long_running_functions().contains(child.function)) {
    fibril.is_long_running = true;
    fibril.long_steps = FibrilRecord::long_steps_expected;
  }
  fibril.parent = parent.id;
  options.give_to(fibril);
  hand_down_lineage(parent, fibril);
  if (parent.extra_) hand_down_scope(parent, fibril);
  if (parent.extra_ && has_observer(parent)) [[unlikely]]
    hand_down_tracing(parent, fibril);
  if (sandbox) {
    SandboxAccounting(fibril).enter(*sandbox);
    if (std::string track = track_in(sandbox, &parent); !track.empty()) fibril.extra().track = std::move(track);
  }
  processor_.begin_log(fibril);
  if (processor_.traces_) processor_.trace(fibril, "spawned by", &parent);
  fibril.in = child.in;
  fibril.out = child.out;
  if (sandbox) {
    fibril.in->charge_to(*sandbox, false);
    fibril.out->charge_to(*sandbox, false);
  }
  fibril.in->receiver_end.retain();
  fibril.out->sender_end.retain();
  processor_.requeue(fibril);
}

}  // namespace m31::runtime
