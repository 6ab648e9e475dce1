// The native functions that pass the state of a stage from one split to the next
// (kernel/code/flows/carrying_stages.h). Their first argument is the flow, as in natives_flow.cc.
#include <algorithm>

#include "kernel/code/flows/flow_shape.h"
#include "kernel/dataflow/splits/flow_run.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {
namespace {

NativeStatus refuse_carry(NativeCall& call) {
  return call.raise(ErrorKind::io_error, "an agent returned a state of the wrong type for a stage");
}

NativeStatus is_in_mapper(NativeCall& call) {
  return done(call, words::native_object<Mapper>(call.args[0]) != nullptr);
}

// args: the flow, the state at the start of the input, and the stage's argument. Returns the state before this segment.
NativeStatus carry_in(NativeCall& call) {
  auto* const run = words::native_object<FlowRun>(call.args[0]);
  if (run && call.types[1]->is_ref && call.args[2] > Slot{code::carried_items_max}) run->dismiss_mappers();
  const auto* const mapper = words::native_object<Mapper>(call.args[0]);
  const Carry* const carry = run ? run->carry() : mapper ? mapper->carry() : nullptr;
  const std::optional<Slot> state = carry ? carry->copy_to(call.heap, call.types[1]) : call.args[1];
  return state ? done(call, *state) : refuse_carry(call);
}

// args: the same, with the state after a segment. Returns whether that was the end of the input.
NativeStatus carry_out(NativeCall& call) {
  auto* const run = words::native_object<FlowRun>(call.args[0]);
  if (!run || !run->stands_at_cut()) return done(call, words::native_object<Mapper>(call.args[0]) == nullptr);
  run->set_carry(Carry(*call.fibril.code, call.types[1], call.args[1]));
  return done(call, 0);
}

// Returns the items that a window or an unfinished chunk has after `before` and then `items`.
Slot held_items(NativeCall& call, Slot before, bool is_chunk) {
  const vm::Root earlier(call.heap, before);
  const std::size_t first = vm::list_count(before), total = first + vm::list_count(call.args[1]);
  const std::size_t size = std::max<std::size_t>(call.args[2], 1),
                    count = is_chunk ? total % size : std::min(total, size);
  vm::Root held(call.heap, vm::make_list(call.heap, call.types[1]->args[0]->is_ref, count));
  for (std::size_t i = total - count; i < total; ++i)
    vm::list_append(call.heap, held, i < first ? vm::list_at(earlier.get(), i) : vm::list_at(call.args[1], i - first));
  return held.get();
}

// args: the Mapper, all items of its split, the argument of the stage, and its name. It waits for the state before
// these items, and publishes the state after them, so that the next mapper need not wait for the stages that follow.
NativeStatus carry_over(NativeCall& call) {
  Mapper& mapper = *words::native_object<Mapper>(call.args[0]);
  if (mapper.has_published_carry()) return done(call, 0);
  if (!mapper.carry()) return mapper.await_carry();
  const bool is_index = vm::text_of(call.args[3]) == "enumerate", is_chunk = vm::text_of(call.args[3]) == "chunk";
  const types::Type* const type = call.types[is_index ? 2 : 1];
  const std::optional<Slot> before = mapper.carry()->copy_to(call.heap, type);
  if (!before) return refuse_carry(call);
  return mapper.publish_carry(type,
                              is_index ? *before + vm::list_count(call.args[1]) : held_items(call, *before, is_chunk));
}

NativeStatus gives_held_item(NativeCall& call) {
  words::native_object<Mapper>(call.args[0])->note_held_item();
  return done(call, 0);
}

constexpr vm::NativeEntry carry_entries[] = {{"carry.isMapper", is_in_mapper},
                                             {"carry.in", carry_in, 0b10},
                                             {"carry.out", carry_out},
                                             {"carry.over", carry_over},
                                             {"carry.givesItem", gives_held_item}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable carry_natives;
const NativeTable carry_natives = dataflow::carry_entries;
}  // namespace m31::vm
