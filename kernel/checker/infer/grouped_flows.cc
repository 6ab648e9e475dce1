#include "kernel/checker/infer/grouped_flows.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <ranges>

#include "kernel/checker/infer/group_fusion.h"
#include "kernel/checker/infer/written_rows.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/purity.h"

namespace m31::types {
namespace {

constexpr std::pair<std::string_view, std::string_view> group_stages[] = {
    {"_mapEntries", "_thenMapEntries"},
    {"_summarized", "_thenSummarize"},
    {"filter", "_thenFilter"},
    {"flatMap", "_thenFlatMap"},
    {"map", "_thenMap"},
    {"map.keys", "_thenKeys"},
    {"map.pairs", "_thenPairs"},
    {"map.values", "_thenValues"},
    {"mapValues", "_thenMapValues"},
    {"summarizeBy", "_thenSummarize"},
    {"columnsBy", "_thenColumns"},
};

std::string_view called_name(const Expr& call) { return call.op == Op::native ? call.text : library_callee(call); }

TypeKind input_kind_of(Inference& in, const Expr& call) {
  return call.kids.empty() ? TypeKind::never : in.vars.resolve(call.kids[0]->type)->kind;
}

// Such arguments can be evaluated earlier, or twice.
bool has_plain_arguments(const Expr& call) {
  const std::function<bool(const Expr*)> is_plain = [&](const Expr* each) {
    return code::is_constant(*each) || each->op == Op::none || each->op == Op::local || each->op == Op::global ||
           (each->op == Op::make_tuple && std::ranges::all_of(each->kids, is_plain));
  };
  return std::ranges::all_of(call.kids.subspan(1), is_plain);
}

bool is_grouping_stage(std::string_view name) { return name == "summarizeBy" || name == "columnsBy"; }

// `freq` of strings has a native table of its own.
bool groups_stream(Inference& in, const Expr& call) {
  const std::string_view name = called_name(call);
  if (input_kind_of(in, call) != TypeKind::stream) return name == "_wholeGroups";
  if (name == "freq") return in.vars.zonk(call.type)->args[0]->kind != TypeKind::string;
  return name == "groupBy" || is_grouping_stage(name) || name == "countBy" ||
         ((name == "sumBy" || name == "meanBy") && call.kids.size() == 3);
}

// A call that groups a stream, and the calls that take its result one after another.
class GroupedFlow {
 public:
  static std::optional<GroupedFlow> of(Inference& in, const Expr& last) {
    GroupedFlow flow(in);
    for (const Expr* call = &last;; call = call->kids[0]) {
      const std::string_view name = called_name(*call);
      if (name.empty()) return std::nullopt;
      const auto* const stage =
          std::ranges::find_if(group_stages, [&](const auto& each) { return each.first == name; });
      const bool is_stage = stage != std::end(group_stages), is_first = groups_stream(in, *call);
      if (is_stage && !has_plain_arguments(*call)) return std::nullopt;
      if (is_stage) flow.stages_.emplace_back(call, stage->second);
      flow.first_ = call;
      if (is_first) return flow;
      // `flatMap` of a Map gets its keys.
      if (!is_stage || is_grouping_stage(name) || (name == "flatMap" && input_kind_of(in, *call) == TypeKind::map))
        return std::nullopt;
    }
  }
  static GroupedFlow of_distinct(Inference& in, const Expr& count) {
    Expr* const both = in.checker.arena.make<Expr>(*count.kids[0]);
    both->span = count.span;
    GroupedFlow flow(in);
    flow.first_ = both;
    return flow;
  }

  bool has_function() const {
    return std::ranges::any_of(stages_, [](const auto& stage) { return stage.first->kids.size() > 1; });
  }
  void ignore_order() { needs_order_ = has_function(); }
  void add_stage(const Expr& call, std::string_view function) { stages_.emplace(stages_.begin(), &call, function); }

  // Returns null unless the call of `function` on the last stage has this type, and no errors or effects.
  Expr* finished(std::string_view function, const Type* type, syntax::Span span) const {
    Expr* tried = nullptr;
    if (in_.vars.is_open(type) || in_.try_inferring([&] { return tried = staged(); }).has_errors) return nullptr;
    const Inference::Trial trial = in_.try_inferring([&] { return in_.call_word(function, {tried}, span); });
    if (trial.has_errors || trial.has_effects || trial.type != in_.vars.zonk(type)) return nullptr;
    return in_.call_word(function, {staged()}, span);
  }

 private:
  explicit GroupedFlow(Inference& in) : in_(in) {}

  Expr* staged() const {
    Expr* grouped = entries();
    for (const auto& [call, function] : std::views::reverse(stages_)) {
      std::vector<Expr*> values{grouped};
      for (const Expr* argument : call->kids.subspan(1)) values.push_back(in_.checker.arena.make<Expr>(*argument));
      grouped = in_.call_word(function, values, call->span);
    }
    return grouped;
  }

  Expr* entries() const {
    const std::string_view name = called_name(*first_);
    const auto call = [&](std::string_view function, const std::vector<Expr*>& values) {
      return in_.call_word(function, values, first_->span);
    };
    std::vector<Expr*> kids = changeable_kids(*first_);
    if (name == "_wholeGroups") return call("_entries", {with_partitions(in_, *kids[0])});
    if (kids.size() == 1) kids.push_back(call("_itself", {}));
    if (is_grouping_stage(name)) kids.resize(2);
    kids.push_back(in_.bool_const(true, first_->span));
    if (name == "sumBy" || name == "meanBy")
      return call("_entries", {call(name == "sumBy" ? "_sumGroups" : "_meanGroups", kids)});
    const auto end = [&](const GroupPlan& plan) { return call_of_plan(in_, plan, name, kids, first_->span); };
    if (in_.vars.resolve(first_->type)->kind == TypeKind::stream) return call("_noEntries", {end(GroupPlan())});
    const bool counts = name == "countBy" || name == "freq";
    Expr* const kept = call("_entries", {end(GroupPlan::of_one(counts ? "count" : "_values", false))});
    return counts && needs_order_ ? call("_thenInKeyOrder", {kept}) : kept;
  }

  Inference& in_;
  const Expr* first_ = nullptr;
  std::vector<std::pair<const Expr*, std::string_view>> stages_;  // The last one comes first.
  bool needs_order_ = true;
};

Expr* collected_groups(Inference& in, const GroupedFlow& flow, const Expr& written) {
  const bool is_map = in.vars.resolve(written.type)->kind == TypeKind::map;
  return flow.finished(is_map ? "_mapOfGroups" : "_listOfGroups", written.type, written.span);
}

Expr* counted_groups(Inference& in, const Expr& count) {
  const Expr& items = *count.kids[0];
  const bool is_sieve = code::has_role(called_name(items), code::Role::sieve) || called_name(items) == "uniqBy";
  if (is_sieve && input_kind_of(in, items) == TypeKind::stream)
    return GroupedFlow::of_distinct(in, count).finished("_countOfGroups", count.type, count.span);
  std::optional<GroupedFlow> flow = GroupedFlow::of(in, items);
  if (flow) flow->ignore_order();
  return flow ? flow->finished("_countOfGroups", count.type, count.span) : nullptr;
}

// Returns a short list or Map from which this call of `topBy` or `top` chooses the same.
Expr* best_groups(Inference& in, const Expr& top) {
  std::optional<GroupedFlow> flow = has_plain_arguments(top) ? GroupedFlow::of(in, *top.kids[0]) : std::nullopt;
  if (!flow) return nullptr;
  if (top.op == Op::native) flow->ignore_order();
  flow->add_stage(top, top.op == Op::native ? "_thenBestEntries" : "_thenBest");
  return collected_groups(in, *flow, *top.kids[0]);
}

void replace_groups(const Expr& written, const Expr* made) {
  if (made) const_cast<Expr&>(written) = *made;
}

}  // namespace

Expr* stream_of_groups(Inference& in, const Expr& collection) {
  const auto flow = in.context.module->is_library ? std::nullopt : GroupedFlow::of(in, collection);
  if (!flow) return nullptr;
  const Type* const type = in.vars.zonk(collection.type);
  if (type->kind != TypeKind::map && type->kind != TypeKind::list) return nullptr;
  const Type* const item = type->kind == TypeKind::map ? tuple_of(type->args) : type->args[0];
  return flow->finished("_streamOfGroups", unary_of(TypeKind::stream, item), collection.span);
}

void partition_groups_in(Inference& in, Expr& body) {
  const std::string_view name = called_name(body);
  const bool is_count =
      body.op == Op::list_len || name == "count.list" || name == "count.map" || name == "count" || name == "len";
  if (is_count && body.kids.size() == 1)
    replace_groups(body, counted_groups(in, body));
  else if (name == "top.map" || (name == "topBy" && input_kind_of(in, body) == TypeKind::list))
    replace_groups(*body.kids[0], best_groups(in, body));
  else if (const auto flow = GroupedFlow::of(in, body); flow && flow->has_function())
    replace_groups(body, collected_groups(in, *flow, body));
  for (const Expr* kid : body.kids) partition_groups_in(in, const_cast<Expr&>(*kid));
}

}  // namespace m31::types
