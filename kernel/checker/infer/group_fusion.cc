#include "kernel/checker/infer/group_fusion.h"

#include <algorithm>
#include <iterator>

#include "kernel/checker/infer/group_uses.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/syntax/fingerprint.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

// `consumer` passes each group of `source` to the function that is its last argument.
struct Grouping {
  CallStep consumer;
  std::optional<CallStep> values;  // This may lie between `groupBy` and the consumer.
  CallStep grouper;                // For `summarizeBy`, it is the consumer.
  std::string_view group;          // This is the name of the group in that function.
};

std::optional<CallStep> library_step(Inference& in, const Node& node, std::string_view name,
                                     std::size_t argument_count) {
  const std::optional<CallStep> call = CallStep::of(node);
  const auto is_plain = [](const Node* argument) {
    return !argument->is(Kind::named_arg) && !argument->is(Kind::spread);
  };
  const bool fits = call && call->name == name && call->arguments.size() == argument_count && is_plain(call->input) &&
                    std::ranges::all_of(call->arguments, is_plain) && means_library_function(in, name);
  return fits ? call : std::nullopt;
}

// Returns the name of the group in a function that takes it alone, or after its key.
std::string_view group_parameter(const Node& function, bool has_key) {
  if (function.is(Kind::field_fn)) return has_key ? "" : "it";
  if (!function.is(Kind::lambda)) return {};
  const Node& last = function.size() > 1 ? function[function.size() - 2] : function;
  if (!last.is(Kind::param) || last[0] || last[1]) return {};
  if (!last[2]) return function.size() == (has_key ? 3 : 2) ? last.text : "";
  const bool is_pair = has_key && function.size() == 2 && last[2].is(Kind::pat_tuple) && last[2].size() == 2;
  return is_pair && last[2][1].is(Kind::pat_bind) && !last[2][1][0] ? last[2][1].text : "";
}

std::optional<Grouping> grouping_in(Inference& in, const Node& node) {
  if (const auto summary = library_step(in, node, "summarizeBy", 2)) {
    const Node& key = *summary->arguments[0];  // It is evaluated twice.
    if (!key.is(Kind::lambda) && !key.is(Kind::field_fn) && !key.is(Kind::name)) return std::nullopt;
    return Grouping{*summary, {}, *summary, group_parameter(*summary->arguments[1], false)};
  }
  for (const std::string_view name : {"map", "flatMap", "mapValues"}) {
    const std::optional<CallStep> consumer = library_step(in, node, name, 1);
    if (!consumer) continue;
    const std::optional<CallStep> values = library_step(in, *consumer->input, "values", 0);
    const std::optional<CallStep> grouper = library_step(in, values ? *values->input : *consumer->input, "groupBy", 1);
    if (!grouper) break;
    const Node& function = *consumer->arguments[0];
    const bool has_key = name == "mapValues" ? function.size() == 3 : !values;
    return Grouping{*consumer, values, *grouper, group_parameter(function, has_key)};
  }
  return std::nullopt;
}

// Fusing checks the input several times, so without this limit a long pipeline would take exponential time.
constexpr std::size_t earlier_groupings_max = 3;

std::size_t groupings_in(const Node& node) {
  if (node.is(Kind::lambda) || node.is(Kind::field_fn)) return 0;
  const bool is_call = node.is(Kind::name) || node.is(Kind::method_call);
  std::size_t count = is_call && (node.text == "groupBy" || node.text == "summarizeBy") ? 1 : 0;
  for (const Node* kid : node.kids) count += groupings_in(*kid);
  return count;
}

Expr* infer_as_written(Inference& in, const Node& node) {
  if (node.is(Kind::call)) return in.infer_call(node);
  return node.is(Kind::pipe) ? in.infer_pipe(node) : in.infer_method_call(node);
}

// Returns the call that takes the place of `groupBy`.
const Node* accumulating_call(Inference& in, const CallStep& grouper, const GroupPlan& plan) {
  Arena& arena = in.checker.arena;
  const std::string name = "_accumulate" + syntax::hash_bytes(plan.function_named("")).hex();
  in.checker.library.add_function(*in.checker.library.find("group_words"), name, plan.function_named(name));
  std::vector<const Node*> arguments{grouper.input, grouper.arguments[0]};
  std::ranges::copy(plan.arguments(), std::back_inserter(arguments));
  const std::string_view description = arena.copy(std::string_view(plan.description()));
  arguments.push_back(
      arena.make<Node>(Node{.kind = Kind::string_lit, .span = grouper.node->span, .text = description}));
  return group_call(arena, name, grouper.node->span, arguments);
}

// Returns whether its functions are right and have no effects. Making the stream may have some, so it is left out.
bool is_pure_call(Inference& in, const Node& call, const Type* stream) {
  const Inference::Trial trial = in.try_inferring([&] {
    std::vector<Arg> args = in.args_of(call, 1);
    args[0] = {.value = in.make(Op::none, stream, call.span), .span = call.span};
    return call_group_function(in, call[0].text, args, call);
  });
  return !trial.has_errors && !trial.has_effects;
}

}  // namespace

Expr* fuse_groups(Inference& in, const Node& node) {
  const std::optional<Grouping> grouping = grouping_in(in, node);
  if (!grouping || grouping->group.empty() || in.context.module->is_library) return nullptr;
  if (groupings_in(*grouping->grouper.input) > earlier_groupings_max) return nullptr;
  const Type* const stream = in.try_inferring([&] { return in.infer(*grouping->grouper.input); }).type;
  if (stream->kind != TypeKind::stream) return nullptr;
  const Inference::Trial plain = in.try_inferring([&] { return infer_as_written(in, node); });
  if (plain.has_errors || plain.type->kind == TypeKind::never) return nullptr;

  GroupPlan plan;
  const Node& written = *grouping->consumer.arguments.back();
  const Node* const function = with_accumulators(in, written, grouping->group, plan);
  if (!function) return nullptr;
  const Node* const groups = accumulating_call(in, grouping->grouper, plan);
  if (!is_pure_call(in, *groups, stream)) return nullptr;
  const auto fused = [&] {
    Arena& arena = in.checker.arena;
    const CallStep& consumer = grouping->consumer;
    const Node* const input = grouping->values ? grouping->values->with(arena, groups) : groups;
    std::vector<Arg> args{{.value = in.infer(*input), .span = consumer.input->span}};
    if (consumer.name == "summarizeBy") args.push_back({.value = in.infer(*consumer.arguments[0]), .span = node.span});
    args.push_back({.value = in.infer_lambda(*function, &written, "fused"), .span = written.span});
    if (consumer.name != "summarizeBy") return in.call_name(consumer.name, std::move(args), node, consumer.name_span());
    return in.call_word("_summarized", {args[0].value, args[1].value, args[2].value}, node.span);
  };
  const Inference::Trial trial = in.try_inferring(fused);
  return trial.has_errors || trial.type != plain.type ? nullptr : fused();
}

Expr* call_group_function(Inference& in, std::string_view name, std::vector<Arg>& args, const Node& node) {
  if (!name.starts_with(group_function_prefix)) return nullptr;
  for (Arg& arg : args) in.value_of(arg);
  Module* const module = in.checker.library.find("group_words");
  const Callable callable = in.functions_named(name.substr(group_function_prefix.size()), in.context, module, args);
  return in.call_overloads(callable, args, node, node.span);
}

}  // namespace m31::types
