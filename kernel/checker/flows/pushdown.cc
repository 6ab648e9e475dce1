// Pushdown: the words of a flow run where its files are, for as long as they have no effects.
//
//   files(p, on: n) | a | b | c    becomes    _reduced(source => source | a | b, p, on: n) | c
//
// The whole chain is tried first. Where that cannot go, its last word stays here, and the rest is tried in turn.
//
// On several nodes, only the words that treat each item by itself can run there, and a reduction after them.
#include <algorithm>

#include "kernel/checker/flows/group_fusion.h"
#include "kernel/checker/flows/node_maker.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

constexpr std::string_view source_name = "<source>";

bool is_on_argument(const Node* argument) { return argument->is(Kind::named_arg) && argument->text == "on"; }
bool has_on_argument(const Node& call) { return std::ranges::any_of(call.kids, is_on_argument); }

// Inside a function these would mean something else.
bool jumps_or_assigns(const Node& node) {
  constexpr Kind kinds[] = {Kind::return_,      Kind::break_,       Kind::continue_, Kind::assign,
                            Kind::multi_assign, Kind::typed_assign, Kind::move};
  if (node.is(Kind::lambda)) return false;
  return std::ranges::count(kinds, node.kind) ||
         std::ranges::any_of(node.kids, [](const Node* kid) { return kid && jumps_or_assigns(*kid); });
}

const Node* with_source(Arena& arena, const Node& chain, const Node& head) {
  if (&chain == &head) return node_with_kids(arena, {.kind = Kind::name, .span = head.span, .text = source_name}, {});
  std::vector<const Node*> kids(chain.kids.begin(), chain.kids.end());
  kids[0] = with_source(arena, chain[0], head);
  return node_with_kids(arena, chain, kids);
}

const Node* lambda_of_source(Arena& arena, const Node& chain, const Node& head) {
  return NodeMaker(arena, chain).lambda({source_name}, with_source(arena, chain, head));
}

// Returns the name of the library's function that this step of a chain calls, or nothing if it may call another.
std::string_view library_word(Inference& inference, const Node& step) {
  const Node& function = step.is(Kind::method_call) ? step : step[1].is(Kind::call) ? step[1][0] : step[1];
  if (!function.is(Kind::name) && &function != &step) return {};
  return means_library_function(inference, function.text) ? function.text : std::string_view();
}

// Returns whether each node can apply the chain to its own files. A reduction only finds its source under a reader
// that comes first.
bool is_itemwise(Inference& inference, const Node& chain, const Node& head, bool is_reduced) {
  for (const Node* step = &chain; step != &head; step = step->kids[0]) {
    const std::string_view name = library_word(inference, *step);
    const bool is_reader = code::has_role(name, code::Role::reader);
    const bool fits =
        is_reduced ? is_reader && step->kids[0] == &head : is_reader || code::has_role(name, code::Role::for_each_node);
    if (!fits && !code::is_stage_name(name)) return false;
  }
  return true;
}

// A summary that needs the rows of its groups cannot be computed from the files of one node.
bool is_mergeable(Inference& inference, const Node& chain) {
  const std::string_view name = library_word(inference, chain);
  if (name != "summarizeBy") return code::has_role(name, code::Role::mergeable);
  bool is_fused = false;
  inference.try_inferring([&] {
    is_fused = fuse_groups(inference, chain) != nullptr;
    return inference.none_const(chain.span);
  });
  return is_fused;
}

bool is_on_several_nodes(Inference& inference, const Node& head) {
  const Node& on = **std::ranges::find_if(head.kids, is_on_argument);
  const TypeKind kind = inference.try_inferring([&] { return inference.infer(on[0]); }).type->kind;
  return kind != TypeKind::string && kind != TypeKind::any;
}

}  // namespace

Inference::Trial Inference::try_inferring(const std::function<Expr*()>& step) {
  Instance tried;
  const auto exchange_findings = [&] {
    std::swap(instance.diagnostics, tried.diagnostics);
    std::swap(instance.uses, tried.uses);
    std::swap(instance.effects, tried.effects);
    std::swap(instance.globals, tried.globals);
  };
  const Flow before = flow_;
  exchange_findings();
  Trial trial{.type = vars.zonk(step()->type)};
  exchange_findings();
  flow_ = before;
  std::vector<const Instance*> reached{&tried};
  std::unordered_set<const Instance*> seen;
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const Instance& each = *reached[i];
    trial.has_errors |=
        std::ranges::count(each.diagnostics, syntax::Severity::error, &syntax::Diagnostic::severity) > 0;
    const bool is_only_moment_method = each.effects.size() == 1 && each.effects.contains("any") && each.core &&
                                       each.core->body && !code::calls_stored_function(*each.core->body);
    trial.has_effects |= (!each.effects.empty() && !is_only_moment_method) || each.state == Instance::State::running;
    for (const auto& effect : each.effects) trial.effects.emplace(effect);
    for (const auto& [name, type] : each.globals) trial.globals.push_back(type);
    for (const Instance* used : each.uses)
      if (seen.insert(used).second) reached.push_back(used);
  }
  return trial;
}

bool Inference::is_remote_files(const Node& node) {
  // The lines of a followed file are all sent here.
  if (std::ranges::any_of(node.kids,
                          [](const Node* kid) { return kid && kid->is(Kind::named_arg) && kid->text == "follow"; }))
    return false;
  if (node.is(Kind::method_call))
    return node.text == "files" && has_on_argument(node) && qualifier_of(node[0]).capability == "host";
  return node.is(Kind::call) && node[0].is(Kind::name) && node[0].text == "files" && has_on_argument(node) &&
         !hides_operation("files");
}

// Whether the program has a function of this name that hides the library's.
bool Inference::hides_operation(std::string_view name) {
  const auto global = checker.globals.find(name);
  if (const Var* var = lookup(name);
      var ? is_callable(var->type) : global != checker.globals.end() && is_callable(global->second.type))
    return true;
  return functions_named(name, context, nullptr, {}).levels.at(0).at(0)->host.empty();
}

Expr* Inference::push_down(const Node& chain) {
  const Node* head = &chain;
  for (; !is_remote_files(*head); head = head->kids[0])
    if (!head->is(Kind::pipe) && !head->is(Kind::method_call)) return nullptr;
  if (head == &chain || jumps_or_assigns(chain) || try_inferring([&] { return infer(*head); }).has_errors)
    return nullptr;
  const bool is_on_several = is_on_several_nodes(*this, *head);
  const bool is_merged = is_on_several && is_mergeable(*this, chain);
  if (is_on_several && !is_itemwise(*this, is_merged ? chain[0] : chain, *head, is_merged)) return nullptr;
  // Returns a function that applies the words after `from` up to `to`. Each such function needs its own node as an
  // identity.
  const auto words = [&](const Node& from, const Node& to, const Node* identity) {
    return Arg{.value = infer_lambda(*lambda_of_source(checker.arena, to, from), identity), .span = chain.span};
  };
  const auto call_library = [&](std::string_view name, std::vector<Arg> args) {
    Context library;
    library.module = checker.library.find("host");
    return call_overloads(functions_named(name, library, nullptr, {}), args, chain, head->span);
  };
  const Type* carried = nullptr;
  Trial trial = try_inferring([&] {
    const Arg arg = words(*head, chain, &chain);
    carried = arg.value->type;
    return call_library("_tried", {arg});
  });
  const bool is_stream = trial.type->kind == TypeKind::stream;
  trial.globals.insert(trial.globals.end(), {carried, is_stream ? trial.type->args[0] : trial.type});
  const auto is_data = [&](const Type* type) {
    return is_sendable(vars.runtime(type)) && !may_hold_handles(vars.runtime(type)) &&
           !holds_secret(vars.runtime(type));
  };
  if (trial.has_errors || trial.has_effects || trial.type->kind == TypeKind::never ||
      !std::ranges::all_of(trial.globals, is_data))
    return nullptr;
  std::vector<Arg> args = args_of(*head, 1);
  if (is_on_several && is_stream == is_merged) return nullptr;
  if (is_merged) args.insert(args.begin(), {words(*head, chain[0], &chain[0]), words(chain[0], chain, head->kids[0])});
  args.insert(args.begin(), words(*head, chain, &chain));
  last_pushed_down_ = &chain;
  if (is_on_several) return call_library(is_merged ? "_reducedOnEach" : "_streamedOnEach", std::move(args));
  return call_library(is_stream ? "_streamed" : "_reduced", std::move(args));
}

}  // namespace m31::types
