#include "kernel/checker/flows/grouped_flows.h"

#include <algorithm>
#include <optional>

#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/group_fusion.h"
#include "kernel/checker/flows/written_rows.h"
#include "kernel/code/flows/flow_roles.h"

namespace m31::types {
namespace {

constexpr core::Operator on_groups{core::Operator::Kind::on_groups};
// With fewer threads, one table of sums is quicker than partitions.
constexpr std::int64_t threads_for_kept_sums_min = 8;

TypeKind input_kind_of(Inference& in, const Expr& call) {
  return call.kids.empty() ? TypeKind::never : in.vars.resolve(call.kids[0]->type)->kind;
}

bool is_keyed_sum(std::string_view name) { return name == "sumBy" || name == "meanBy"; }
bool is_grouping_stage(std::string_view name) { return name == "summarizeBy" || name == "columnsBy"; }

// `freq` of strings has a native table of its own.
bool groups_stream(Inference& in, const Expr& call) {
  const std::string_view name = called_name(call);
  if (input_kind_of(in, call) != TypeKind::stream) return name == "_wholeGroups";
  if (name == "freq") return in.vars.zonk(call.type)->args[0]->kind != TypeKind::string;
  return name == "groupBy" || is_grouping_stage(name) || name == "countBy" ||
         (is_keyed_sum(name) && call.kids.size() == 3);
}

// A call that groups a stream, and the calls that take its result one after another.
class GroupedFlow {
 public:
  static std::optional<GroupedFlow> of(Inference& in, const Expr& last) {
    const std::string_view name = called_name(last), stage = code::other_forms_of(name).on_groups;
    const bool is_first = groups_stream(in, last) || (returns_held_data(in, last) &&
                                                      operator_behind(last)->kind == core::Operator::Kind::grouping);
    // `flatMap` of a Map gets its keys.
    if (!is_first &&
        (stage.empty() || is_grouping_stage(name) || (name == "flatMap" && input_kind_of(in, last) == TypeKind::map)))
      return std::nullopt;
    std::optional<GroupedFlow> flow = is_first ? GroupedFlow(in, last) : of(in, *last.kids[0]);
    return flow && (stage.empty() || flow->add_stage(last, stage)) ? flow : std::nullopt;
  }
  static GroupedFlow of_distinct(Inference& in, const Expr& count) {
    Expr* const both = in.checker.arena.make<Expr>(*count.kids[0]);
    both->span = count.span;
    return {in, *both};
  }

  bool has_function() const {
    return std::ranges::any_of(stages_, [](const Stage& stage) { return stage.call->kids.size() > 1; });
  }
  // A result that has to fit in memory anyway must not fail for lack of a scratch file.
  void prefer_table_to_failure() { needs_folder_ = true; }
  void ignore_order() { needs_order_ = has_function(); }

  // The arguments of a stage are evaluated before the earlier stages run. The key of the first one is evaluated twice.
  bool add_stage(const Expr& call, std::string_view function) {
    const bool follows_function = has_function() || called_name(*first_).empty();
    const auto is_fixed = [&](const Expr* argument) { return follows_function && has_any_effect(in_, *argument); };
    stages_.push_back({&call, function, follows_function});
    if (std::ranges::none_of(call.kids.subspan(1), is_fixed) &&
        (&call != first_ || !has_any_effect(in_, *call.kids[1])))
      return true;
    declined(in_, call, "an argument of a later step has effects");
    return false;
  }

  // Returns null unless the call of `function` on the last stage has this type, and no errors or effects.
  Expr* finished(std::string_view function, const Type* type, syntax::Span span) const {
    Expr* tried = nullptr;
    if (in_.vars.is_open(type) || in_.try_inferring([&] { return tried = staged(); }).has_errors) return nullptr;
    const Inference::Trial trial = in_.try_inferring([&] { return in_.call_word(function, {tried}, span); });
    if (trial.has_effects) return declined(in_, *first_, "a function that gets the groups has effects");
    if (trial.has_errors || trial.type != in_.vars.zonk(type))
      return called_name(*first_) == "sumBy" ? declined(in_, *first_, "its values are not numbers") : nullptr;
    return described(in_, in_.call_word(function, {staged()}, span), on_groups);
  }

 private:
  struct Stage {
    const Expr* call;
    std::string_view function;
    bool follows_function;
  };

  GroupedFlow(Inference& in, const Expr& first) : in_(in), first_(&first) {}

  Expr* staged() const {
    Expr* grouped = called_name(*first_).empty() ? groups_of_function() : entries();
    for (const auto& [call, function, follows_function] : stages_) {
      std::vector<Expr*> values{grouped};
      for (const Expr* argument : call->kids.subspan(1)) values.push_back(&(*in_.none_const({}) = *argument));
      grouped =
          call_after_stages(in_, function, values, follows_function ? "_countOfGroups" : "", on_groups, call->span);
    }
    return grouped;
  }

  Expr* groups_of_function() const {
    Expr* const call = call_with_result(in_, *first_, needs_order_ ? "groups" : "unordered",
                                        [needs_order = needs_order_](Inference& inner, const Expr& result) {
                                          std::optional<GroupedFlow> flow = of(inner, result);
                                          if (flow && !needs_order) flow->ignore_order();
                                          return flow ? flow->staged() : nullptr;
                                        });
    return described(in_, call, {on_groups.kind, first_->callee->name}, first_->kids.size() == 1);
  }

  Expr* entries() const {
    const std::string_view name = called_name(*first_);
    const auto call = [&](std::string_view function, const std::vector<Expr*>& values) {
      return described(in_, in_.call_word(function, values, first_->span), on_groups);
    };
    const bool is_sieve = in_.vars.resolve(first_->type)->kind == TypeKind::stream,
               counts = name == "countBy" || name == "freq";
    const Expr& written = name == "_wholeGroups" ? *first_->kids[0] : *first_;
    if (!written.described) return in_.error(written.span, "this is not a grouping");
    std::vector<Expr*> kids = changeable_kids(written);
    if (kids.size() == 1) kids.push_back(in_.call_word("_itself", {}, written.span));
    if (is_grouping_stage(name)) kids.resize(2);
    if (name == "_wholeGroups") kids.pop_back();
    kids.push_back(!needs_folder_ ? in_.bool_const(true, written.span)
                   : counts       ? in_.call_word("_hasScratchFolder", {}, written.span)
                                  : in_.int_const(threads_for_kept_sums_min, written.span));
    Expr* const end =
        name == "_wholeGroups" ? in_.call_instance(&in_.checker.instance_of(written.callee), kids, written.span)
        : is_keyed_sum(name)
            ? call(name == "sumBy" ? "_sumGroups" : "_meanGroups", kids)
            : call_of_plan(in_, is_sieve ? GroupPlan() : GroupPlan::of_one(counts ? "count" : "_values", false), name,
                           kids, written.span);
    described(
        in_, end,
        {core::Operator::Kind::grouping, is_sieve && name != "uniqBy" ? "distinct | count" : written.described->written,
         is_sieve ? "only the key" : written.described->keeps, false, true},
        true);
    Expr* const kept = call(is_sieve ? "_noEntries" : "_entries", {end});
    return counts && needs_order_ ? call("_thenInKeyOrder", {kept}) : kept;
  }

  Inference& in_;
  const Expr* first_;
  std::vector<Stage> stages_;
  bool needs_order_ = true, needs_folder_ = false;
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

// Only partitions let many cores merge the groups. Their code takes several milliseconds to compile, which a one-liner
// that prints a few counts should not pay.
bool assigns_totals(Inference& in, const Expr& statement) {
  if (statement.op != Op::set_local && statement.op != Op::set_global) return false;
  const Expr& value = *statement.kids[0];
  const std::string_view name = called_name(value);
  return (name == "countBy" || name == "freq" || is_keyed_sum(name)) && groups_stream(in, value);
}

void replace_groups(const Expr& written, const Expr* made) {
  if (made) const_cast<Expr&>(written) = *made;
}

void partition_kept_totals(Inference& in, const Expr& totals) {
  std::optional<GroupedFlow> flow = GroupedFlow::of(in, totals);
  if (!flow) return;
  flow->prefer_table_to_failure();
  const bool has_sums = is_keyed_sum(called_name(totals));
  replace_groups(totals, flow->finished(has_sums ? "_mapOfSums" : "_mapOfGroups", totals.type, totals.span));
}

// Passes this call of `topBy` or `top` a short list or Map from which it chooses the same.
void keep_best_groups(Inference& in, Expr& top) {
  if (const Expr& counts = *top.kids[0]; top.op == Op::native && called_name(counts) == "freq" &&
                                         input_kind_of(in, counts) == TypeKind::stream && !groups_stream(in, counts) &&
                                         is_plain_argument(*top.kids[1])) {
    Expr* const wanted = &(*in.none_const({}) = *top.kids[1]);
    return replace_groups(counts, in.call_word("_mostFrequent", {changeable_kids(counts)[0], wanted}, counts.span));
  }
  std::optional<GroupedFlow> flow = GroupedFlow::of(in, *top.kids[0]);
  if (!flow) return;
  if (top.op == Op::native) flow->ignore_order();
  std::vector<Expr*> early = changeable_kids(top), late = early;
  for (std::size_t i = 1; i < early.size(); ++i) std::tie(early[i], late[i]) = evaluated_once(in, *top.kids[i]);
  if (!flow->add_stage(*in.make_with(Op::native, top.type, top.span, early),
                       top.op == Op::native ? "_thenBestEntries" : "_thenBest"))
    return;
  late[0] = collected_groups(in, *flow, *top.kids[0]);
  if (late[0]) top.kids = in.make_with(top.op, top.type, top.span, late)->kids;
}

}  // namespace

bool is_made_of_groups(Inference& in, const Expr& collection) { return GroupedFlow::of(in, collection).has_value(); }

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
    keep_best_groups(in, body);
  else if (assigns_totals(in, body))
    partition_kept_totals(in, *body.kids[0]);
  else if (const auto flow = GroupedFlow::of(in, body); flow && flow->has_function())
    replace_groups(body, collected_groups(in, *flow, body));
  if (!name.empty() && !name.starts_with('_') && !body.kids.empty() && !is_stage_of_list(body) &&
      code::other_forms_of(name).name.empty() && name != "explain.plan")
    declined(in, *body.kids[0], "a later step needs its whole result");
  for (const Expr* kid : body.kids) partition_groups_in(in, const_cast<Expr&>(*kid));
}

}  // namespace m31::types
