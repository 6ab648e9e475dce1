#include "kernel/code/flows/flow_functions.h"

#include <algorithm>
#include <utility>

#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/mapper_places.h"
#include "kernel/code/flows/reshaping_stages.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;
using Kids = ExprBuilder::Kids;

const types::Type* bool_type() { return types::basic(types::TypeKind::boolean); }
const types::Type* no_type() { return ExprBuilder::none_type(); }

// Such an argument is part of the flow's code. It is a lambda that captures nothing, or has the names of columns, which
// a typed loop has to know.
bool is_built_in(const Expr& stage, const Expr& argument) { return argument.op == Op::none || literal_changes(stage); }

const Expr* copy_of_built_in(const ExprBuilder& build, const Expr& argument) {
  Kids names;
  for (const Expr* name : argument.kids) names.push_back(build.string(name->text));
  return build.make(argument.op, argument.type, names);
}

std::string identity_of(const FlowChain& chain) {
  std::string identity = types::encode_type(chain.head->type);
  for (const Expr* stage : chain.middle) {
    (identity += '|') += stage->op == Op::call ? std::string_view(stage->callee->identity) : stage->text;
    for (const Expr* argument : stage->kids.subspan(1)) identity += is_built_in(*stage, *argument) ? '_' : '*';
    identity += identity_of_changes(*stage);
  }
  return syntax::hash_bytes(identity).hex();
}

std::vector<const types::Type*> operand_types(const FlowChain& chain) {
  std::vector<const types::Type*> all{chain.head->type};
  for (const Expr* argument : FlowFunctions::arguments_of(chain)) all.push_back(argument->type);
  return all;
}

// It makes the ith of FlowFunctions::arguments_of.
using MakeArgument = std::function<const Expr*(std::uint32_t i)>;

// What a stage with a carry needs, and the statements that it wants before the one that reads the segment.
struct Carrying {
  CarryingStages& stages;
  bool notes_places = false;
  Kids before;

  const Expr* then(const ExprBuilder& build, const Expr* reading) {
    if (before.empty()) return reading;
    before.push_back(reading);
    return build.block(std::exchange(before, {}));
  }
};

// Applies the stages to `input`, which is a segment or the whole head. After segments, the caller ends the joins.
const Expr* through_middle(const ExprBuilder& build, const FlowChain& chain, const Expr* input,
                           const MakeArgument& argument, Carrying& carrying, bool reads_ahead = false) {
  const bool is_segment = input->op == Op::native && input->text == "flow.segment";
  const auto flow = [&build, segment = input] { return build.read(segment->kids[0]->index); };
  std::uint32_t used = 0;
  for (const Expr* stage : chain.middle) {
    if (is_segment && is_carrying(*stage)) {
      input = carrying.stages.apply(
          build, *stage, {input, flow, std::bind_front(argument, used++), carrying.notes_places}, carrying.before);
      continue;
    }
    Kids kids{input};
    for (const Expr* given : stage->kids.subspan(1))
      kids.push_back(is_built_in(*stage, *given) ? copy_of_built_in(build, *given) : argument(used++));
    const bool is_plain_probe = is_probe(*stage) && is_segment && !reads_ahead;
    if (is_probe(*stage)) is_plain_probe ? kids.pop_back() : void(kids.back() = build.boolean(!is_segment));
    Expr* const call = build.make(stage->op, stage->type, kids);
    call->callee = is_plain_probe ? &probe_of_segment(*stage) : stage->callee;
    call->text = stage->text;
    if (stage->op == Op::call) call->integer = known_stage;
    input = call;
  }
  return input;
}

// The code that the joins among the stages need (flow_joins.h).
class FlowJoins {
 public:
  FlowJoins(const ExprBuilder& build, const FlowChain& chain, MakeArgument argument)
      : build_(build), argument_(std::move(argument)) {
    std::uint32_t used = 0;
    for (const Expr* stage : chain.middle) {
      if (is_probe(*stage)) probes_.emplace_back(stage, used);
      for (const Expr* given : stage->kids.subspan(1)) used += is_built_in(*stage, *given) ? 0 : 1;
    }
  }

  // Returns `all joins are steady and condition`.
  const Expr* steady_and(const Expr* condition) const {
    for (const auto& [probe, join] : probes_)
      condition = build_.if_else(build_.native("join.isSteady", bool_type(), {argument_(join)}), condition,
                                 build_.boolean(false));
    return condition;
  }
  // A flow with a late join is not split, so its head stands for it.
  const Expr* unless_late(const Expr* flow, const Expr& head) const {
    return probes_.empty() ? flow : build_.if_else(any_join("join.isLate"), build_.copy_of(head), flow);
  }
  // Returns the statement that reads a segment. Only joins that do not read ahead can become part of one loop.
  const Expr* reading(std::uint32_t flow, const std::function<const Expr*(bool reads_ahead)>& read) const {
    if (probes_.empty()) return read(false);
    Kids ahead;
    for (const auto& [probe, join] : probes_)
      ahead.push_back(build_.native("shards.enter", no_type(), {build_.read(flow), argument_(join)}));
    ahead.insert(ahead.end(), {read(true), build_.none()});
    return build_.if_else(any_join("join.readsAhead"), build_.block(ahead), build_.block({read(false), build_.none()}));
  }
  const Expr* ends() const {
    Kids calls;
    for (const auto& [probe, join] : probes_) calls.push_back(build_.call(end_of_probe(*probe), {argument_(join)}));
    calls.push_back(build_.none());
    return build_.block(calls);
  }

 private:
  const Expr* any_join(std::string_view test) const {
    const Expr* found = build_.boolean(false);
    for (const auto& [probe, join] : probes_)
      found = build_.if_else(build_.native(test, bool_type(), {argument_(join)}), build_.boolean(true), found);
    return found;
  }

  const ExprBuilder& build_;
  MakeArgument argument_;
  std::vector<std::pair<const Expr*, std::uint32_t>> probes_;  // Each has the number of its first argument.
};

// Copies `expr`, except where `replace` returns something else for a part of it.
const Expr* substituted(Arena& arena, FnInstance& function, const Expr& expr,
                        const std::function<const Expr*(const ExprBuilder&, const Expr&)>& replace) {
  const ExprBuilder build(arena, function, expr);
  if (const Expr* const other = replace(build, expr)) return other;
  return build.with_kids(expr, [&](const Expr& kid) { return substituted(arena, function, kid, replace); });
}

// The code that both kinds of function have around their own statements.
class FlowLoop {
 public:
  FlowLoop(const ExprBuilder& build, const types::Type* head)
      : build_(build), flow_(build.add_local(head)), head_(head) {}

  std::uint32_t local() const { return flow_; }
  const Expr* begin(const Expr* head, bool gives_items, const FlowJoins& joins, MapperPlaces places = {}) const {
    return build_.set(flow_, joins.unless_late(build_.native("flow.begin", head_,
                                                             {head, build_.boolean(gives_items),
                                                              build_.integer(std::to_underlying(places))}),
                                               *head));
  }
  const Expr* call(std::string_view name, const types::Type* type, Kids more = {}) const {
    more.insert(more.begin(), build_.read(flow_));
    return build_.native(name, type, more);
  }
  const Expr* segment() const { return call("flow.segment", head_); }
  // Mappers call `mapper` with the parameters of the function that this loop is in.
  const Expr* loop(const Expr* read_segment, const FnInstance& mapper, const Expr* merge_part,
                   const FlowJoins& joins) const {
    std::vector<const types::Type*> parameters;
    parameters.reserve(mapper.parameter_count);
    for (std::uint32_t i = 0; i < mapper.parameter_count; ++i) parameters.push_back(mapper.locals[i].type);
    Expr* const closure = build_.make(Op::closure, types::fn_of(parameters, mapper.result, {}));
    closure->callee = &mapper;
    Kids arguments{closure};
    for (std::uint32_t i = 0; i < mapper.parameter_count; ++i) arguments.push_back(build_.read(i));
    const Expr* const parts = build_.make(
        Op::while_, no_type(), {joins.steady_and(call("flow.nextPart", bool_type(), arguments)), merge_part});
    const Expr* const turn = build_.block({read_segment, parts, call("flow.goesOn", bool_type())});
    return build_.block({build_.make(Op::while_, no_type(), {turn, build_.none()}), joins.ends()});
  }

 private:
  const ExprBuilder& build_;
  std::uint32_t flow_;
  const types::Type* head_;
};

const Expr* mapped_source(const ExprBuilder& build, const Expr* source, const RecordParts& mapping) {
  if (mapping.empty()) return source;
  const Expr* const parts = build.make(Op::make_list, types::list_of(types::tuple_of(mapping)));
  return build.native("rows.mapped", source->type, {source, parts});
}

// Rewrites the copy of an end, or of a function that leads to one.
class EndRewriter {
 public:
  EndRewriter(Arena& arena, FnInstance& function, const FlowChain& chain, Carrying& carrying)
      : arena_(arena), function_(function), chain_(chain), carrying_(carrying) {}

  const Expr* forwarding_body() const {
    return with_stream(*function_.body, [](const Expr* head) { return head; });
  }

  const Expr* splitting_body() const {
    Kids statements(function_.body->kids.begin(), function_.body->kids.end());
    const auto at = std::ranges::find_if(statements, [](const Expr* each) { return is_parts_loop(*each); });
    const Expr &reading = *at[-1], &merging = **at, &part = *merging.kids[0]->kids[0];
    const ExprBuilder build(arena_, function_, reading);
    const FlowLoop flow(build, chain_.head->type);
    const auto with_flow = [&](const Expr& statement) {
      return substituted(arena_, function_, statement, [&](const ExprBuilder&, const Expr& each) {
        const bool needs_flow = each.op == Op::native && (each.text == "flow.refuse" || each.text == "flow.itself");
        return needs_flow ? flow.call(each.text, each.type) : nullptr;
      });
    };
    const FlowJoins joins(build, chain_, [&](std::uint32_t i) { return parameter(build, i + 1); });
    const Expr* const read = joins.reading(flow.local(), [&](bool reads_ahead) {
      const auto segment = [&](const Expr*) { return flow.segment(); };
      return carrying_.then(build, with_stream(*with_flow(reading), segment, reads_ahead));
    });
    const Expr* const hand_over = build.if_else(joins.steady_and(flow.call("flow.handsOver", bool_type())),
                                                flow.call("flow.handOver", no_type(), {&part}), build.none());
    const Expr* const merge = with_flow(*merging.kids[1]);
    const Expr* const take = build.set(merging.index, flow.call("flow.takePart", part.type));
    const Expr* const loop = flow.loop(read, function_, build.block({take, merge, build.none()}), joins);
    const Expr* const rest =
        build.make(Op::finally_, no_type(), {build.block({loop, hand_over}), flow.call("flow.end", no_type())});
    const auto with_head = [&](const ExprBuilder&, const Expr& each) {
      return asks_for_reader(each) ? build.native(each.text, chain_.head->type, {parameter(build, 0)}) : nullptr;
    };
    for (const Expr*& before : std::span(statements.begin(), at - 1))
      before = substituted(arena_, function_, *before, with_head);
    const bool collects = has_role(function_.name, Role::collects);
    const bool gives_items = collects || has_role(function_.name, Role::shows_items);
    if (has_role(function_.name, Role::persists)) {
      // The statement before its loop needs the flow.
      at[-2] = build.block({flow.begin(parameter(build, 0), true, joins, MapperPlaces::agents), with_flow(*at[-2])});
      at[-1] = rest;
    } else {
      const auto places = collects && chain_.middle.empty() ? MapperPlaces::here : MapperPlaces::anywhere;
      at[-1] = build.block({flow.begin(parameter(build, 0), gives_items, joins, places), rest});
    }
    statements.erase(at);
    return build.make(Op::block, function_.body->type, statements);
  }

 private:
  // The head is number 0, and the arguments of the stages follow.
  const Expr* parameter(const ExprBuilder& build, std::uint32_t number) const {
    const types::Type* const type = function_.locals[0].type;
    return type == chain_.head->type ? build.read(0)
                                     : build.make(Op::field, type->args[number], {build.read(0)}, number);
  }

  // Asks the head what `request` would have asked the whole stream (kernel/formats/natives_row_source.cc).
  const Expr* source_behind_middle(const ExprBuilder& build, const Expr& request) const {
    const auto [are_noted, are_unknown, mapping] = chain_.columns();
    const Expr* const unknown = build.native("flow.parts", request.type, {build.none()});
    if (request.kids.size() == 1 && (are_noted || !mapping.empty())) return unknown;
    const Expr* const reader = build.with_kids(
        request, [&](const Expr& kid) { return &kid == request.kids[0] ? parameter(build, 0) : build.boolean(true); });
    return mapped_source(build, are_unknown ? unknown : reader, mapping);
  }

  // Puts the middle, applied to input(head), where `expr` uses the stream.
  const Expr* with_stream(const Expr& expr, const std::function<const Expr*(const Expr*)>& input,
                          bool reads_ahead = false) const {
    return substituted(arena_, function_, expr, [&](const ExprBuilder& build, const Expr& each) -> const Expr* {
      if (asks_for_reader(each) && each.text == "rows.require")
        return chain_.middle.empty() ? build.native(each.text, each.type, {parameter(build, 0), each.kids[1]})
                                     : build.none();
      if (asks_for_reader(each) && each.text == "stream.isOutput")
        return chain_.middle.empty() ? build.native(each.text, each.type, {parameter(build, 0)}) : build.boolean(false);
      if (asks_for_reader(each) && each.text == "stream.sorter" && !chain_.middle.empty())
        return build.native("flow.parts", each.type, {build.none()});
      if (asks_for_reader(each)) return source_behind_middle(build, each);
      if (each.op != Op::local || each.index != 0) return nullptr;
      return through_middle(
          build, chain_, input(parameter(build, 0)), [&](std::uint32_t i) { return parameter(build, i + 1); },
          carrying_, reads_ahead);
    });
  }

  Arena& arena_;
  FnInstance& function_;
  const FlowChain& chain_;
  Carrying& carrying_;
};

// Only errors about rows name a line, so a flow of strings does not pay for that.
bool has_places(const FlowChain& chain) { return chain.head->type->args[0]->kind != types::TypeKind::string; }

// Runs `note` before `then`.
const Expr* with_place(const ExprBuilder& build, const FlowChain& chain, const Expr* note, const Expr* then) {
  return has_places(chain) ? build.block({note, then}) : then;
}

// Returns a loop that runs each(item) for the items of a stream or list.
const Expr* for_each(const ExprBuilder& build, Op loop, const Expr* items,
                     const std::function<const Expr*(const Expr*)>& each) {
  const std::uint32_t item = build.add_local(items->type->args[0]);
  return build.make(loop, no_type(), {items, each(build.read(item))}, item);
}

}  // namespace

std::vector<const Expr*> FlowFunctions::arguments_of(const FlowChain& chain) {
  Kids arguments;
  for (const Expr* stage : chain.middle)
    for (const Expr* argument : stage->kids.subspan(1))
      if (!is_built_in(*stage, *argument)) arguments.push_back(argument);
  return arguments;
}

FnInstance& FlowFunctions::add(FnInstance function, std::string identity, const FlowChain& chain) {
  FnInstance& made = functions_.emplace_back(std::move(function));
  made.identity = std::move(identity);
  made.dynamic = nullptr;
  made.ways.clear();
  for (const Expr* stage : chain.middle)
    if (stage->op == Op::call)
      made.globals.insert(made.globals.end(), stage->callee->globals.begin(), stage->callee->globals.end());
  std::ranges::sort(made.globals);
  made.globals.erase(std::ranges::unique(made.globals).begin(), made.globals.end());
  by_identity_.emplace(made.identity, &made);
  return made;
}

const FnInstance* FlowFunctions::with_middle(const FnInstance& end, const FlowChain& chain) {
  std::string identity = end.identity + "-flow-" + identity_of(chain);
  if (const auto known = by_identity_.find(identity); known != by_identity_.end()) return known->second;
  FnInstance& function = add(end, std::move(identity), chain);
  const std::vector<const types::Type*> parts = operand_types(chain);
  function.locals[0].type = parts.size() == 1 ? parts[0] : types::tuple_of(parts);
  Carrying carrying{carrying_};
  const EndRewriter rewriter(arena_, function, chain, carrying);
  function.body = is_end(end) ? rewriter.splitting_body() : rewriter.forwarding_body();
  if (!is_end(end)) function.body = cut_(function, arena_);
  return &function;
}

const FnInstance* FlowFunctions::in_order(const FlowChain& chain, const FnInstance* sieve) {
  std::string identity = "items-" + identity_of(chain) + (sieve ? sieve->identity : "");
  if (const auto known = by_identity_.find(identity); known != by_identity_.end()) return known->second;
  const Expr& last = chain.middle.empty() ? *chain.head : *chain.middle.back();
  // Whoever looks for the reader behind a stream knows that `filter` changes no row, and that `withKeys` notes its
  // columns (kernel/formats/natives_row_source.cc).
  const auto [are_noted, are_unknown, mapping] = chain.columns();
  const char* const name = are_unknown ? "map" : are_noted || !mapping.empty() ? "withKeys" : "filter";
  FnInstance& function = add(stage_function(name, {}, operand_types(chain), last.type), std::move(identity), chain);
  const FnInstance* const collector = collector_of(function, sieve, chain);

  const ExprBuilder build(arena_, function, Expr());
  const FlowLoop flow(build, chain.head->type);
  const auto give = [&](const Expr* item) { return build.native("stream.give", no_type(), {item}); };
  const auto give_mapped = [&](const Expr* item) {
    return with_place(build, chain, flow.call("flow.takesItem", no_type()), give(item));
  };
  const auto argument = [&](std::uint32_t i) { return build.read(i + 1); };
  Carrying carrying{carrying_, has_places(chain)};
  const Expr* const part = flow.call("flow.takePart", types::list_of(last.type->args[0]));
  const FlowJoins joins(build, chain, argument);
  const Expr* const read = joins.reading(flow.local(), [&](bool reads_ahead) {
    const Expr* const own = through_middle(build, chain, flow.segment(), argument, carrying, reads_ahead);
    return carrying.then(build, for_each(build, Op::for_stream, own, give));
  });
  function.body = build.block({flow.begin(build.read(0), true, joins),
                               flow.loop(read, *collector, for_each(build, Op::for_list, part, give_mapped), joins),
                               flow.call("flow.end", no_type())});
  if (are_unknown || mapping.empty()) return &function;
  const std::uint32_t source = build.add_local(chain.head->type);
  const Expr* const reader = build.native("rows.source", chain.head->type, {build.read(0), build.boolean(true)});
  function.body = build.block({build.set(source, mapped_source(build, reader, mapping)), function.body,
                               build.native("rows.note", no_type(), {build.read(source)})});
  return &function;
}

// Mappers run this function, which hands over a list of what `items` gives for their split.
const FnInstance* FlowFunctions::collector_of(const FnInstance& items, const FnInstance* sieve,
                                              const FlowChain& chain) {
  FnInstance& function = add(items, items.identity + "-collector", chain);
  function.gives_items = false;
  function.result = function.out = no_type();
  const ExprBuilder build(arena_, function, Expr());
  const auto argument = [&](std::uint32_t i) { return build.read(i + 1); };
  Carrying carrying{carrying_, has_places(chain)};
  const types::Type* const list_type = types::list_of(items.result->args[0]);
  const std::uint32_t list = build.add_local(list_type);
  const auto append = [&](const Expr* item) {
    return with_place(build, chain, build.native("flow.collectsItem", no_type(), {build.read(0)}),
                      build.native("list.append", no_type(), {build.read(list), item}));
  };
  const FlowJoins joins(build, chain, argument);
  const Expr* const read = joins.reading(0, [&](bool reads_ahead) {
    const Expr* const segment = build.native("flow.segment", chain.head->type, {build.read(0)});
    const Expr* stream = through_middle(build, chain, segment, argument, carrying, reads_ahead);
    if (const FnInstance* const plain = sieve ? called_in(*sieve->body, "_firsts") : nullptr)
      stream = build.call(*plain, {stream, build.make(Op::none, plain->locals[1].type)});
    return carrying.then(build, for_each(build, Op::for_stream, stream, append));
  });
  const Expr* const hand_over = build.native("flow.handOver", no_type(), {build.read(0), build.read(list)});
  function.body = build.block({build.set(list, build.make(Op::make_list, list_type)), read,
                               build.if_else(joins.steady_and(build.boolean(true)), hand_over, build.none())});
  return &function;
}

}  // namespace m31::code
