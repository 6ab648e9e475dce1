// The native words that kernel/code/flows/flow_cut.h puts into the function of a flow. Their first argument is what
// `flow.begin` returned: a FlowRun in the owner, the Mapper in a mapper, a NodeFlow if its files lie on several nodes,
// and the source itself if it is not split.
#include "kernel/dataflow/splits/flow_run.h"
#include "kernel/dataflow/splits/node_sources.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {
namespace {

// A reduction over a NodeSource. A node's share of the files may be split among its cores like any other flow.
struct NodeFlow final : words::NativeObject {
  words::Counted<NodeSource> source;
  words::Counted<vm::HostObject> head;
  words::Counted<FlowRun> run;
};

template <class Source>
Source* node_source_of(const NativeCall& call) {
  const auto* const flow = words::native_object<NodeFlow>(call.args[0]);
  return flow ? dynamic_cast<Source*>(flow->source.get()) : nullptr;
}

FlowRun* run_of(const NativeCall& call) {
  if (auto* const run = words::native_object<FlowRun>(call.args[0])) return run;
  const auto* const flow = words::native_object<NodeFlow>(call.args[0]);
  return flow ? flow->run.get() : nullptr;
}
Mapper* mapper_of(const NativeCall& call) { return words::native_object<Mapper>(call.args[0]); }

// args: the source, whether the parts are items, a MapperPlaces.
NativeStatus flow_begin(NativeCall& call) {
  words::before_flow(call);
  const bool gives_items = call.args[1] != 0;
  NodeSource* const source = gives_items ? nullptr : NodeSource::under(call.args[0]);
  if (!source) {
    FlowRun* const run =
        FlowRun::begin(call.fibril, call.args[0], gives_items, static_cast<code::MapperPlaces>(call.args[2]));
    return done(call, run ? vm::make_handle(call.heap, run) : call.args[0]);
  }
  source->is_reduced = true;
  words::Counted<NodeFlow> flow(new NodeFlow);
  flow->source = words::retained(*source);
  flow->run.reset(FlowRun::begin(call.fibril, call.args[0], false));
  flow->head = words::retained(*vm::as<vm::Handle>(call.args[0])->object);
  return done(call, vm::make_handle(call.heap, flow.release()));
}

NativeStatus flow_segment(NativeCall& call) {
  if (FlowRun* const run = run_of(call)) return done(call, vm::make_handle(call.heap, run->open_segment()));
  if (const auto* const flow = words::native_object<NodeFlow>(call.args[0]))
    return done(call, vm::make_handle(call.heap, words::retained(*flow->head).release()));
  Mapper* const mapper = mapper_of(call);
  return mapper ? mapper->open_split(call) : done(call, call.args[0]);
}

NativeStatus flow_hands_over(NativeCall& call) {
  return done(call, mapper_of(call) != nullptr || node_source_of<ShareSource>(call) != nullptr);
}

// args: the flow, its part.
NativeStatus flow_hand_over(NativeCall& call) {
  if (Mapper* const mapper = mapper_of(call)) return mapper->hand_over(call, call.types[1], call.args[1]);
  return node_source_of<ShareSource>(call)->hand_over(call, call.types[1], call.args[1]);
}

// args: the flow, the function for mappers as a closure, and its arguments.
NativeStatus flow_next_part(NativeCall& call) {
  FlowRun* const run = run_of(call);
  if (!run) {
    const auto* const parts = node_source_of<PartsSource>(call);
    return done(call, parts && parts->has_part());
  }
  const auto* const code = static_cast<const code::FnCode*>(vm::as<vm::Closure>(call.args[1])->code);
  return run->next_part(call, code, {call.args + 2, call.arg_count - 2});
}

NativeStatus flow_take_part(NativeCall& call) {
  FlowRun* const run = run_of(call);
  return run ? run->take_part(call) : node_source_of<PartsSource>(call)->take_part(call);
}

NativeStatus flow_collects_item(NativeCall& call) {
  mapper_of(call)->note_item();
  return done(call, 0);
}

NativeStatus flow_takes_item(NativeCall& call) {
  run_of(call)->note_item();
  return done(call, 0);
}

NativeStatus flow_refuse(NativeCall& call) {
  if (auto* const parts = node_source_of<PartsSource>(call)) return parts->refuse(call);
  run_of(call)->refuse_part();
  return done(call, 0);
}

NativeStatus flow_goes_on(NativeCall& call) {
  FlowRun* const run = run_of(call);
  return done(call, run && run->goes_on());
}

NativeStatus flow_end(NativeCall& call) {
  if (FlowRun* const run = run_of(call)) run->end();
  return done(call, 0);
}

// args: a function out of an Any, which may have effects (kernel/code/flows/flow_effects.h).
NativeStatus flow_owner_only(NativeCall& call) {
  auto* const host = dynamic_cast<EffectlessHost*>(call.fibril.host);
  return host ? host->give_up() : done(call, call.args[0]);
}

NativeStatus flow_is_in_mapper(NativeCall& call) {
  return done(call, dynamic_cast<Mapper*>(call.fibril.host) != nullptr);
}

class NoItems final : public words::ItemStream {
 public:
  NativeStatus next(NativeCall& call) override {
    call.args[1] = 0;
    return done(call, 0);
  }
};

// A function that was not rewritten gets no parts.
NativeStatus flow_parts(NativeCall& call) { return done(call, vm::make_handle(call.heap, new NoItems)); }

// args: the flow, unless the function was not rewritten. On a node that hands over its result, it returns the
// ShareSource.
NativeStatus flow_itself(NativeCall& call) {
  if (call.arg_count == 0) return flow_parts(call);
  auto* const share = node_source_of<ShareSource>(call);
  return done(call, share ? vm::make_handle(call.heap, words::retained(*share).release()) : call.args[0]);
}

// args: what `flow.itself` has returned. The files of another node cannot be read again.
NativeStatus flow_may_refuse(NativeCall& call) { return done(call, run_of(call) != nullptr); }

// args: the same, the number of keys in the part, and in the table into which it is about to be merged.
NativeStatus flow_note_keys(NativeCall& call) {
  if (FlowRun* const run = run_of(call)) run->note_keys(call.args[1], call.args[2]);
  return done(call, 0);
}

constexpr vm::NativeEntry flow_entries[] = {
    {"flow.itself", flow_itself, 1},        {"flow.mayRefuse", flow_may_refuse},
    {"flow.noteKeys", flow_note_keys},      {"flow.begin", flow_begin, 1},
    {"flow.segment", flow_segment, 1},      {"flow.handsOver", flow_hands_over},
    {"flow.handOver", flow_hand_over},      {"flow.nextPart", flow_next_part},
    {"flow.takePart", flow_take_part},      {"flow.refuse", flow_refuse},
    {"flow.goesOn", flow_goes_on},          {"flow.end", flow_end},
    {"flow.ownerOnly", flow_owner_only, 1}, {"flow.parts", flow_parts},
    {"flow.isInMapper", flow_is_in_mapper}, {"flow.collectsItem", flow_collects_item},
    {"flow.takesItem", flow_takes_item}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable flow_natives;
const NativeTable flow_natives = dataflow::flow_entries;
}  // namespace m31::vm
