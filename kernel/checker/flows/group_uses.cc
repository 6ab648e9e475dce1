#include "kernel/checker/flows/group_uses.h"

#include <algorithm>

#include "kernel/checker/infer/visible_names.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

using NameSet = std::multiset<std::string_view>;

constexpr std::int64_t usual_top_count = 10;

bool is_function_literal(const Node& node) { return node.is(Kind::lambda) || node.is(Kind::field_fn); }

class GroupRewriter {
 public:
  GroupRewriter(Inference& in, const Node& function, std::string_view group, GroupPlan& plan)
      : in_(in), arena_(in.checker.arena), function_(function), group_(group), plan_(plan) {
    add_bound_names(function, bound_);
    if (function.is(Kind::field_fn)) bound_.insert(group);
  }

  const Node* run() {
    if (bound_.count(group_) != 1) return nullptr;
    std::vector<const Node*> kids(function_.kids.begin(), function_.kids.end());
    kids.back() = rewritten(*kids.back());
    return needs_rows_ ? nullptr : node_with_kids(arena_, function_, kids);
  }

 private:
  // The values of a chain of stages on the group.
  struct Chain {
    std::size_t step = 0;
    const Node* checked = nullptr;  // This returns the group, or raises the first error of the stages.
  };

  const Node* rewritten(const Node& node) {
    if (!uses_name(node, group_)) return &node;
    if (const std::optional<CallStep> call = library_call(node)) {
      if (const Aggregate* const aggregate = aggregate_of(*call); aggregate && is_chain(*call->input))
        return reduced(*call, *aggregate);
      if (const Node* const values = counted_distinct(*call))
        return read(chain_of(*values), {&aggregate_named("_distinctCount")}, node);
      const bool has_two_functions = call->arguments.size() == 2 && can_lift_arguments(*call) && is_chain(*call->input);
      if (has_two_functions && call->name == "correlation") return correlated(*call);
      if (has_two_functions && call->name == "sumBy" && plan_.has_one_group()) return summed_by_key(*call);
      if (call->name == "map" && is_chain(node)) return read(chain_of(node), {&aggregate_named("_values")}, node);
    }
    // A nested function is known by its place in the tree, so it cannot be replaced.
    needs_rows_ |= node.is(Kind::name) || is_function_literal(node) || node.is(Kind::fn);
    std::vector<const Node*> kids;
    for (const Node* kid : node.kids) kids.push_back(rewritten(*kid));
    return node_with_kids(arena_, node, kids);
  }

  std::optional<CallStep> library_call(const Node& node) {
    const std::optional<CallStep> call = CallStep::of(node);
    return call && !bound_.contains(call->name) && means_library_function(in_, call->name) ? call : std::nullopt;
  }

  // Returns whether it means the same outside of the function, before any group exists.
  bool can_lift(const Node& argument) const {
    return (is_function_literal(argument) || argument.is(Kind::name) || argument.is(Kind::int_lit)) &&
           std::ranges::none_of(bound_, [&](std::string_view name) { return uses_name(argument, name); });
  }

  bool can_lift_arguments(const CallStep& call) const {
    return std::ranges::all_of(call.arguments, [&](const Node* each) { return can_lift(*each); });
  }

  bool is_chain(const Node& node) {
    if (node.is(Kind::name)) return node.text == group_;
    const std::optional<CallStep> call = library_call(node);
    return call && (call->name == "map" || call->name == "filter") && call->arguments.size() == 1 &&
           can_lift(*call->arguments[0]) && is_chain(*call->input);
  }

  // Returns the chain in `chain | distinct | count`, or else null.
  const Node* counted_distinct(const CallStep& call) {
    if (!aggregate_named("count").has_name(call.name) || !call.arguments.empty()) return nullptr;
    const std::optional<CallStep> inner = library_call(*call.input);
    const bool is_distinct = inner && (inner->name == "distinct" || inner->name == "uniq") && inner->arguments.empty();
    return is_distinct && is_chain(*inner->input) ? inner->input : nullptr;
  }

  static bool has_function(const CallStep& call, const Aggregate& aggregate) {
    return call.name == aggregate.name_by && !call.arguments.empty();
  }

  const Aggregate* aggregate_of(const CallStep& call) {
    if (!can_lift_arguments(call) || call.name.starts_with('_')) return nullptr;
    const auto found = std::ranges::find_if(all_aggregates(), [&](const Aggregate& each) {
      const std::size_t functions = has_function(call, each) ? 1 : 0;
      return (functions > 0 || each.has_name(call.name)) &&
             call.arguments.size() <= functions + (each.takes_count ? 1 : 0);
    });
    if (found == all_aggregates().end() || (found->needs_one_group && !plan_.has_one_group())) return nullptr;
    // If no row passes a filter, its result still has the columns of the table, and these reductions would keep them.
    const std::optional<CallStep> before = CallStep::of(*call.input);
    return found->returns_list && before && before->name == "filter" ? nullptr : &*found;
  }

  Chain chain_of(const Node& node) {
    const std::optional<CallStep> call = CallStep::of(node);
    if (!call) return {0, group_node_ = &node};
    return with_stage(chain_of(*call->input), call->name == "map" ? GroupStage::map : GroupStage::filter, *call);
  }

  Chain with_stage(const Chain& input, GroupStage kind, const CallStep& call, std::size_t argument = 0) {
    const std::size_t step = plan_.add({nullptr, kind, input.step, call.arguments[argument]});
    return {step, group_call(arena_, kind == GroupStage::filter ? "_afterFilter" : "_afterMap", call.node->span,
                             {input.checked, state_of(step), call.arguments[argument]})};
  }

  const Node* reduced(const CallStep& call, const Aggregate& aggregate) {
    Chain chain = chain_of(*call.input);
    const bool has_stage = has_function(call, aggregate);
    if (has_stage) chain = with_stage(chain, aggregate.stage, call);
    GroupPlan::Step step{.aggregate = &aggregate, .keeps_source = has_stage && aggregate.is_applied_again};
    if (aggregate.takes_count)
      step.argument = call.arguments.size() > (has_stage ? 1 : 0) ? call.arguments.back()
                                                                  : number(usual_top_count, call.node->span);
    const Node* const value = read(chain, step, *call.node);
    return aggregate.is_applied_again ? call.with(arena_, value) : value;
  }

  // `correlation(rows, f, g)` only needs the values of its two functions.
  const Node* correlated(const CallStep& call) {
    const Chain chain = chain_of(*call.input);
    const auto values_of = [&](std::size_t argument) {
      return read(with_stage(chain, GroupStage::map, call, argument), {&aggregate_named("_values")}, *call.node);
    };
    return group_call(arena_, "_groupCorrelation", call.node->span, {values_of(0), values_of(1)});
  }

  const Node* summed_by_key(CallStep call) {
    const Node* const both = group_call(arena_, "_bothOf", call.node->span, {call.arguments[0], call.arguments[1]});
    call.arguments = {&both, 1};
    return read(with_stage(chain_of(*call.input), GroupStage::map, call), {&aggregate_named("_sumsByKey")}, *call.node);
  }

  const Node* read(const Chain& chain, GroupPlan::Step step, const Node& use) {
    step.parent = chain.step;
    const std::string_view reader =
        arena_.copy(std::string_view("_readAggregate" + std::to_string(step.aggregate - all_aggregates().data())));
    Library& library = in_.checker.library;
    library.add_function(*library.find("group_summaries"), reader, GroupPlan::reader_named(reader, *step.aggregate));
    return group_call(arena_, reader, use.span, {chain.checked, state_of(plan_.add(step))});
  }

  const Node* state_of(std::size_t step) {
    const syntax::Span span = group_node_->span;
    const Node* const states =
        node_with_kids(arena_, {.kind = Kind::index, .span = span}, {group_node_, number(1, span)});
    const std::string_view field = arena_.copy(std::string_view(GroupPlan::field_of(step)));
    return node_with_kids(arena_, {.kind = Kind::member, .span = span, .text = field}, {states});
  }

  const Node* number(std::int64_t value, syntax::Span span) {
    Node* const made = arena_.make<Node>(Node{.kind = Kind::int_lit, .span = span});
    made->number = value;
    return made;
  }

  Inference& in_;
  Arena& arena_;
  const Node& function_;
  const std::string_view group_;
  GroupPlan& plan_;
  NameSet bound_;
  const Node* group_node_ = nullptr;  // The chain at hand starts with this use of the group.
  bool needs_rows_ = false;
};

}  // namespace

const Node* node_with_kids(Arena& arena, const Node& like, const std::vector<const Node*>& kids) {
  Node* const made = arena.make<Node>(like);
  made->kids = arena.copy<const Node*>(kids);
  return made;
}

void add_bound_names(const Node& node, NameSet& names) {
  if (node.is(Kind::param) || node.is(Kind::pat_bind) || node.is(Kind::pat_rest) || node.is(Kind::fn))
    names.insert(node.text);
  if (node.is(Kind::assign) || node.is(Kind::typed_assign) || node.is(Kind::multi_assign))
    for (const Node* target : node.kids.first(node.size() - 1)) {
      while (!target->is(Kind::name) && target->size() > 0) target = target->kids[0];
      names.insert(target->text);
    }
  for (const Node* kid : node.kids)
    if (!is_function_literal(*kid)) add_bound_names(*kid, names);
}

bool uses_name(const Node& node, std::string_view name) {
  if (node.is(Kind::name)) return node.text == name;
  if (node.is(Kind::method_call) && node.text == name) return true;
  if (node.is(Kind::field_fn) && name == "it") return false;
  if (node.is(Kind::lambda) &&
      std::ranges::any_of(node.kids, [&](const Node* kid) { return kid->is(Kind::param) && kid->text == name; }) &&
      std::ranges::none_of(node.kids, [](const Node* kid) { return kid->is(Kind::param) && (*kid)[0]; }))
    return false;
  return std::ranges::any_of(node.kids, [&](const Node* kid) { return uses_name(*kid, name); });
}

std::optional<CallStep> CallStep::of(const Node& node) {
  CallStep call{&node};
  if (node.is(Kind::method_call) && node.number != 1)
    call = {&node, node.text, node.kids[0], node.kids.subspan(1)};
  else if (node.is(Kind::call) && node[0].is(Kind::name) && node.size() > 1)
    call = {&node, node[0].text, node.kids[1], node.kids.subspan(2)};
  else if (node.is(Kind::pipe) && node[1].is(Kind::name))
    call = {&node, node[1].text, node.kids[0], {}};
  else if (node.is(Kind::pipe) && node[1].is(Kind::call) && node[1][0].is(Kind::name))
    call = {&node, node[1][0].text, node.kids[0], node[1].kids.subspan(1)};
  return call.input ? std::optional(call) : std::nullopt;
}

syntax::Span CallStep::name_span() const {
  const Node& callee = node->is(Kind::pipe) ? (*node)[1] : *node;
  return callee.is(Kind::call) ? callee[0].span : callee.span;
}

const Node* CallStep::with(Arena& arena, const Node* other_input) const {
  std::vector<const Node*> kids(node->kids.begin(), node->kids.end());
  kids[node->is(Kind::call) ? 1 : 0] = other_input;
  return node_with_kids(arena, *node, kids);
}

const Node* group_call(Arena& arena, std::string_view name, syntax::Span span, std::vector<const Node*> arguments,
                       std::string_view module) {
  const std::string_view text = arena.copy(std::string_view(std::string(module).append(".").append(name)));
  arguments.insert(arguments.begin(), arena.make<Node>(Node{.kind = Kind::name, .span = span, .text = text}));
  return node_with_kids(arena, {.kind = Kind::call, .span = span}, arguments);
}

const Node* with_accumulators(Inference& in, const Node& function, std::string_view group, GroupPlan& plan) {
  return GroupRewriter(in, function, group, plan).run();
}

}  // namespace m31::types
