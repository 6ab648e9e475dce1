#include "kernel/checker/flows/group_fusion.h"

#include <algorithm>

#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/flows/packed_calls.h"
#include "kernel/checker/flows/read_once.h"
#include "kernel/checker/flows/summary_function.h"
#include "kernel/checker/flows/written_rows.h"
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
  CallStep grouper;                // For `summarizeBy` and `summarize`, it is the consumer.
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
std::string_view group_parameter(const Node& function, const Grouping& grouping) {
  const std::string_view consumer = grouping.consumer.name;
  const bool has_key =
      consumer == "mapValues" ? function.size() == 3 : !grouping.values && !consumer.starts_with("summarize");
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
    return Grouping{*summary, {}, *summary};
  }
  if (const auto summary = library_step(in, node, "summarize", 1)) return Grouping{*summary, {}, *summary};
  for (const std::string_view name : {"map", "flatMap", "mapValues"}) {
    const std::optional<CallStep> consumer = library_step(in, node, name, 1);
    if (!consumer) continue;
    const std::optional<CallStep> values = library_step(in, *consumer->input, "values", 0);
    const std::optional<CallStep> grouper = library_step(in, values ? *values->input : *consumer->input, "groupBy", 1);
    if (!grouper) break;
    return Grouping{*consumer, values, *grouper};
  }
  return std::nullopt;
}

// Fusing checks the input several times, so without this limit a long pipeline would take exponential time.
constexpr std::size_t earlier_groupings_max = 3;

std::size_t groupings_in(const Node& node) {
  if (node.is(Kind::lambda) || node.is(Kind::field_fn)) return 0;
  const bool is_call = node.is(Kind::name) || node.is(Kind::method_call);
  std::size_t count = is_call && (node.text == "groupBy" || node.text.starts_with("summarize")) ? 1 : 0;
  for (const Node* kid : node.kids) count += groupings_in(*kid);
  return count;
}

Expr* infer_as_written(Inference& in, const Node& node) {
  if (node.is(Kind::call)) return in.infer_call(node);
  return node.is(Kind::pipe) ? in.infer_pipe(node) : in.infer_method_call(node);
}

// Each of its functions checks its part of the fused program again.
struct Fusion {
  Expr* input() const {
    if (!packed) return as_read_once(in, in.infer(*grouping.grouper.input), false);
    if (plan.has_one_group()) return in.call_word("_scan", {packed}, packed->span);
    Expr* const checked =
        in.call_word("_withPlainKeys", {packed, in.infer(*grouping.grouper.arguments[0])}, packed->span);
    return in.call_word("_scan", {checked}, packed->span);
  }

  // Returns the call that takes the place of `groupBy`.
  Expr* accumulated(Expr* stream) const {
    const CallStep& grouper = grouping.grouper;
    const syntax::Span span = grouper.node->span;
    std::vector<Expr*> values{stream, grouper.name == "summarize" ? in.call_word("_oneKey", {}, span, "group_summaries")
                                                                  : in.infer(*grouper.arguments[0])};
    function.inside(in, [&] {
      for (const Node* argument : plan.arguments()) (values.emplace_back(in.infer(*argument)))->span = span;
    });
    values.push_back(packed ? in.none_const(span) : in.bool_const(false, span));
    return in.call_word("_wholeGroups", {call_of_plan(in, plan, grouper.name, values, span)}, span);
  }

  Expr* whole(const Type* group) const {
    const CallStep& consumer = grouping.consumer;
    const syntax::Span span = consumer.node->span;
    Expr* groups = accumulated(input());
    if (grouping.values) groups = in.call_word("values", {groups}, grouping.values->node->span);
    Expr* fused = nullptr;
    function.inside(in, [&] { fused = in.infer_lambda(*rewritten, function.written, "fused"); });
    fused->span = consumer.arguments.back()->span;
    if (consumer.name == "summarizeBy" && packed)
      return in.call_word("_summariesOfEnd", {changeable_kids(*groups)[0], in.infer(*consumer.arguments[0]), fused},
                          span);
    if (consumer.name == "summarizeBy")
      return in.call_word("_summarized", {groups, in.infer(*consumer.arguments[0]), fused}, span);
    if (consumer.name == "summarize")
      return in.call_word("_onlySummary",
                          {groups, fused, in.infer(*consumer.arguments[0]), in.make(Op::make_list, group, span)}, span);
    return in.call_name(consumer.name,
                        {{.value = groups, .span = consumer.input->span}, {.value = fused, .span = fused->span}},
                        *consumer.node, consumer.name_span());
  }

  // Returns the form that calls the written function with each group of the packed list.
  Expr* groupwise() const {
    const CallStep& consumer = grouping.consumer;
    const syntax::Span span = consumer.node->span;
    const auto key = [&] { return in.infer(*grouping.grouper.arguments[0]); };
    Expr* each = in.infer(*consumer.arguments.back());
    const bool is_summary = consumer.name == "summarizeBy", keeps_keys = consumer.name == "mapValues";
    if (keeps_keys ? in.arguments_needed(each->type) == 2 : !is_summary && !grouping.values) {
      if (in.arguments_needed(each->type) != 2) return in.error(span, "this function takes a pair");
      each = in.call_word("_withItsKey", {key(), each}, span);
    }
    const std::string_view form = is_summary               ? "_groupwiseSummaries"
                                  : keeps_keys             ? "_groupwiseMap"
                                  : consumer.name == "map" ? "_ofEachGroup"
                                                           : "_groupwiseFlatValues";
    std::vector<Expr*> values{table(), key()};
    const bool picks_rows = rewritten && plan.only_leader();
    if (picks_rows) {
      values.push_back(in.bool_const(plan.only_leader() != "min", span));
      function.inside(in, [&] {
        for (const Node* argument : plan.arguments()) values.push_back(in.infer(*argument));
      });
    }
    Expr* const groups = in.call_word(picks_rows ? "_likelyLeaders" : "_groupsOf", values, span);
    return is_summary ? in.call_word(form, {table(), groups, key(), each}, span)
                      : in.call_word(form, {table(), groups, each}, span);
  }

  Expr* table() const { return &(*in.none_const(packed->span) = *packed); }

  Expr* by_number_of_groups(const Type* group) const {
    const syntax::Span span = grouping.consumer.node->span;
    Expr* const are_many = in.call_word(
        "_hasManyGroups",
        {table(), in.infer(*grouping.grouper.arguments[0]), in.int_const(plan.groups_worth_making(), span)}, span);
    Expr *const made = groupwise(), *const fused = whole(group);
    return in.vars.zonk(made->type) == in.vars.zonk(fused->type) ? in.if_expr(are_many, made, fused, fused->type, span)
                                                                 : in.error(span, "the two forms differ");
  }

  Expr* with_packed_form(const Type* group) {
    Expr* const written = infer_as_written(in, *grouping.consumer.node);
    std::uint32_t depth = 1;
    for (const Expr* call = written; called_name(*call) != grouping.grouper.name; call = call->kids[0], ++depth)
      if (called_name(*call).empty() || call->kids.empty()) return written;
    written->packed_form = nullptr;
    const auto offer = [&](auto form) {
      if (!written->packed_form)
        add_packed_form(in, *written, depth, [&](Expr* list) { return packed = list, form(); });
    };
    if (!plan.has_one_group() && !rewritten) offer([&] { return groupwise(); });
    if (!plan.has_one_group() && rewritten && plan.groups_worth_making() > 0)
      offer([&] { return by_number_of_groups(group); });
    if (rewritten) offer([&] { return whole(group); });
    // The form of `groupBy` alone would hide the list from this one.
    const Expr* inner = written;
    for (std::uint32_t level = 1; written->packed_form && level < written->packed_form->index; ++level)
      const_cast<Expr*>(inner = inner->kids[0])->packed_form = nullptr;
    return written;
  }

  Inference& in;
  const Grouping& grouping;
  SummaryFunction function;
  GroupPlan plan;
  const Node* rewritten = nullptr;
  Expr* packed = nullptr;  // It reads the packed list that takes the place of the input.
};

}  // namespace

Expr* fuse_groups(Inference& in, const Node& node) {
  const std::optional<Grouping> grouping = grouping_in(in, node);
  if (!grouping || in.context.module->is_library) return nullptr;
  if (groupings_in(*grouping->grouper.input) > earlier_groupings_max) return nullptr;
  Fusion fusion{in, *grouping, {}, GroupPlan(grouping->consumer.name == "summarize")};
  Expr* input = nullptr;
  const Type* const stream = in.try_inferring([&] { return input = fusion.input(); }).type;
  if (stream->kind != TypeKind::stream && !expects_packed(in, *input)) return nullptr;
  const Type* const group = list_of(stream->args[0]);
  const auto function = SummaryFunction::of(in, *grouping->consumer.arguments.back(), group);
  const std::string_view parameter = function ? group_parameter(*function->lambda, *grouping) : "";
  const bool is_of_list = stream->kind == TypeKind::list;
  if (!function || parameter.empty()) return is_of_list ? fusion.with_packed_form(group) : nullptr;
  const Inference::Trial plain = in.try_inferring([&] { return infer_as_written(in, node); });
  if (plain.has_errors || plain.type->kind == TypeKind::never) return nullptr;

  fusion.function = *function;
  function->inside(in,
                   [&] { fusion.rewritten = with_accumulators(in, *fusion.function.lambda, parameter, fusion.plan); });
  if (is_of_list) return fusion.with_packed_form(group);
  if (!fusion.rewritten) return nullptr;
  // Making the stream may have effects, so it is left out here.
  const Inference::Trial stages =
      in.try_inferring([&] { return fusion.accumulated(in.make(Op::none, stream, node.span)); });
  if (stages.has_errors || stages.has_effects) return nullptr;
  const Inference::Trial trial = in.try_inferring([&] { return fusion.whole(group); });
  return trial.has_errors || trial.type != plain.type ? nullptr : fusion.whole(group);
}

Expr* call_of_plan(Inference& in, const GroupPlan& plan, std::string_view written, const std::vector<Expr*>& values,
                   syntax::Span span) {
  const bool has_partitions = in.vars.resolve(values.back()->type)->kind != TypeKind::none;
  const std::string hash = syntax::hash_bytes(plan.end_named("", has_partitions ? "_" : "", written)).hex();
  const std::string_view absorber = has_partitions ? in.checker.arena.copy(std::string_view("_absorber" + hash)) : "";
  const std::string_view name = in.checker.arena.copy(std::string_view("_accumulate" + hash));
  Module& module = *in.checker.library.find("group_summaries");
  if (has_partitions) in.checker.library.add_function(module, absorber, plan.absorber_named(absorber));
  in.checker.library.add_function(module, name, plan.end_named(name, absorber, written));
  Expr* const call = in.call_word(name, values, span, "group_summaries");
  if (call->op == Op::call) const_cast<core::FnInstance*>(call->callee)->defers_errors = true;
  using enum core::Operator::Kind;
  return described(in, call, {plan.has_one_group() ? other : grouping, written, plan.description()});
}

Expr* call_group_function(Inference& in, std::string_view name, std::vector<Arg>& args, const Node& node) {
  if (!name.contains('.')) return nullptr;
  for (Arg& arg : args) in.value_of(arg);
  const std::size_t dot = name.find('.');
  Module* const module = in.checker.library.find(name.substr(0, dot));
  const Callable callable = in.functions_named(name.substr(dot + 1), in.context, module, args);
  return in.call_overloads(callable, args, node, node.span);
}

}  // namespace m31::types
