#include "kernel/code/flows/plan_text.h"

#include <algorithm>
#include <string>
#include <vector>

#include "kernel/base/strings.h"
#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/pass_text.h"
#include "kernel/code/flows/used_fields.h"
#include "kernel/code/purity.h"
#include "kernel/types/local_read.h"
#include "kernel/types/packable.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using Steps = std::span<const Expr* const>;

constexpr unsigned opening_depth_max = 8;
// Like the splits, this is only reported for a large input.
constexpr const char* string_counts_line =
    "\ngroups   in one table in memory, because it has a compact table for strings, unlike countBy(x => x); freq keeps "
    "for each key: count";

std::string shown(const Expr& call) {
  if (call.described) return std::string(call.described->written);
  const bool has_arguments = call.kids.size() > 1 && !is_reader(call) && stage_name(call) != "freq";
  return std::string(stage_name(call)) + (has_arguments ? "(..)" : "");
}

bool has_stream(const Expr* expr) { return is_stream(*expr) || std::ranges::any_of(expr->kids, has_stream); }

bool is_hidden(const Expr& step) {
  return is_narrowing(step) || step.text == "files.opened" || stage_name(step) == "_counted";
}
bool has_blank_runs(const Expr& step) {
  const auto is_blanks = [](const Expr* option) { return option->op == Op::box && option->kids[0]->text == "blanks"; };
  return is_table_reader(step) && std::ranges::any_of(step.kids, is_blanks);
}
bool is_part_of_source(const Expr* step) { return (is_reader(*step) && !has_blank_runs(*step)) || is_hidden(*step); }

// Returns whether evaluating this reads nothing, and has no effect that anybody sees.
bool only_opens(const Expr& expr, unsigned depth) {
  if (expr.op == Op::host ? !is_fresh_source(expr) : stays_in_its_function(expr.op) && expr.op != Op::return_)
    return false;
  if (expr.op == Op::call_closure || expr.op == Op::while_ || (expr.op == Op::global && is_stream(expr))) return false;
  if (expr.op == Op::native && !is_stream(expr) && !expr.kids.empty() && is_stream(*expr.kids[0])) return false;
  if (expr.op == Op::call && !expr.callee->gives_items && !is_pure(*expr.callee) &&
      (depth == opening_depth_max || !expr.callee->body || !only_opens(*expr.callee->body, depth + 1)))
    return false;
  if (expr.op == Op::local && is_stream(expr) && depth == 0) return false;
  return std::ranges::all_of(expr.kids, [&](const Expr* kid) { return only_opens(*kid, depth); });
}

bool can_open(const Expr& source) {
  const Expr& value = value_of(source);
  if (!is_stream(value)) return false;
  if (value.op == Op::host) return is_fresh_source(value) || is_space(value);
  if (value.op == Op::call) return !is_library_call(value) && only_opens(source, 0);
  return is_distant_scan(value) || value.op == Op::local || value.op == Op::global;
}

std::string fields_read_by(Steps steps) {
  const auto narrowing = std::ranges::find_if(steps, [](const Expr* step) { return is_narrowing(*step); });
  if (narrowing == steps.end() || (*narrowing)->text == "rows.expect") return {};
  std::vector<std::string_view> names;
  for (const Expr* name : (*narrowing)->kids.subspan(1)) names.push_back(name->text);
  return "; read: " + (names.empty() ? "no field" : listed(names));
}

std::string why_not_split(Steps steps) {
  if (std::ranges::any_of(steps, [](const Expr* step) { return is_mapped_program(*step); }))
    return "sh.map hands out blocks, and all of its output comes to the shell; later stages only run beside the "
           "program if it follows files directly, has no `jail`, `jobs`, `lines`, `marker` or `header`, and no reader "
           "such as csv follows it";
  for (const Expr* step : steps.subspan(1)) {
    if (has_blank_runs(*step)) return "a table that is separated by blanks cannot be cut";
    if (is_hidden(*step) || (is_reader(*step) && may_be_source(*step))) continue;
    if (stage_name(*step) == "_drained") break;
    if (step->op == Op::call && has_effects(*step->callee))
      return shown(*step) + " uses " + listed(step->callee->effects);
    if (step->op == Op::call && !is_library_call(*step) && is_stream(*step))
      return "the stages that " + shown(*step) + " returns are only known when it runs";
    if (is_carrying(*step)) continue;
    if (!is_itemwise(*step) && steps[0]->op == Op::global)
      return "later code can read on in `" + std::string(steps[0]->text) + "`, so no core may read ahead of " +
             shown(*step);
    if (!is_itemwise(*step)) return shown(*step) + " takes the items in order, and no function comes before it";
  }
  return "no function is applied to the items, and handing them over would take longer than reading them";
}

// Other arguments than constants are only known when the program runs.
bool may_run_in_splits(const Expr& step) {
  if (!is_mapped_program(step)) return false;
  const auto argument = [&](std::string_view name) -> const Expr& {
    const auto& locals = step.callee->locals;
    const Expr& given =
        *step.kids[std::ranges::find_if(locals, [&](const auto& each) { return each.name == name; }) - locals.begin()];
    return given.op == Op::box ? *given.kids[0] : given;
  };
  const auto has = [&](std::string_view name, std::int64_t value) {
    const Expr& given = argument(name);
    return (given.op == Op::integer || given.op == Op::boolean) && given.integer == value;
  };
  return has("jail", 1) && has("jobs", 0) && has("lines", 1) && has("header", 0) &&
         argument("marker").op == Op::string && argument("marker").text.empty() && step.kids[0]->text != "stdin";
}

// Mappers then only gather the items, and the function does its own work on one core.
bool makes_list_first(const Expr& expr) {
  if (is_library_call(expr) && leads_to_end(*expr.callee))
    return has_role(expr.callee->name, Role::collects) || makes_list_first(*expr.callee->body);
  return std::ranges::any_of(expr.kids, [](const Expr* kid) { return makes_list_first(*kid); });
}

// Returns what the mappers run, or nothing if the plan begins at a stream that turns out to be no source.
std::string split_steps(const Plan& plan) {
  std::vector<const Expr*> steps = steps_of(*plan.chain.head);
  steps.erase(steps.begin());
  const bool is_program = steps.size() == 1 && may_run_in_splits(*steps[0]);
  if (!is_program && !std::ranges::all_of(steps, is_part_of_source)) return {};
  steps.insert(steps.end(), plan.chain.middle.begin(), plan.chain.middle.end());
  if (plan.consumer && (stage_name(*plan.consumer) == "list" || !makes_list_first(*plan.consumer)))
    steps.push_back(plan.consumer);
  std::string text;
  for (const Expr* step : steps)
    if (!is_hidden(*step)) text += (text.empty() ? "" : " | ") + shown(*step);
  if (plan.sieve)
    text += (text.empty() ? "" : " | ") + plan.sieve->name + (plan.sieve->parameter_count > 1 ? "(..)" : "");
  return text;
}

class PlanWriter {
 public:
  PlanWriter(const Expr& explain, core::FnInstance& function, Arena& arena)
      : explain_(explain), build_(arena, function, explain), arena_(arena) {}

  const Expr* write(const Plan* plan) const {
    const Expr& source = *explain_.kids[explained_source];
    if ((source.op == Op::local || source.op == Op::global) && types::is_packable(source.type)) {
      const Expr* const is_packed = build_.native("list.isPacked", types::basic(types::TypeKind::boolean), {&source});
      const Expr* const is_distant = build_.native("list.isDistant", is_packed->type, {&source});
      return joined(
          {explain_.kids[explained_source_line],
           build_.if_else(is_distant, text(" once the shell has fetched what it needs from the agents"), text("")),
           build_.if_else(is_packed, text(", as columns" + pass_text(explain_, true, true)), passes())});
    }
    if (!can_open(source)) return joined({explain_.kids[explained_source_line], passes()});
    const std::uint32_t opened = build_.add_local(source.type);
    return build_.block(
        {build_.set(opened, &source),
         joined({text("source   "), build_.native("explain.stream", explain_.type, {build_.read(opened)}),
                 explain_.kids[explained_store_plan], passes(), splits(opened, plan)})});
  }

 private:
  const Expr* text(const std::string& made) const { return build_.string(arena_.copy(std::string_view(made))); }
  const Expr* joined(const ExprBuilder::Kids& parts) const { return build_.make(Op::concat, explain_.type, parts); }

  const Expr* passes() const {
    const std::string with_disk = pass_text(explain_, true), without = pass_text(explain_, false);
    if (with_disk == without) return text(without);
    const Expr* const may_spill = build_.native("sorter.mayEverSpill", types::basic(types::TypeKind::boolean), {});
    return build_.if_else(may_spill, text(with_disk), text(without));
  }

  // kernel/dataflow/splits/natives_explain.cc adds what is only known when the program runs.
  const Expr* splits(std::uint32_t opened, const Plan* plan) const {
    const std::string split = plan ? split_steps(*plan) : "";
    const std::vector<const Expr*> steps = steps_of(split.empty() ? *explain_.kids[explained_flow] : *plan->chain.head);
    const Expr* const is_followed = steps.size() > 1 && is_opened(*steps[1])
                                        ? build_.native("parts.match", types::basic(types::TypeKind::boolean),
                                                        {build_.read(opened), explain_.kids[explained_pattern]})
                                        : build_.boolean(false);
    const std::string fields = fields_read_by(steps);  // If a function returns the rows, only its caller knows these.
    const bool counts_strings =
        plan && plan->consumer && stage_name(*plan->consumer) == "freq" && !plan->consumer->described;
    return build_.native("explain.splits", explain_.type,
                         {build_.read(opened), text(split), text(split.empty() ? why_not_split(steps) : ""),
                          text(fields.empty() ? fields_read_by(steps_of(*explain_.kids[explained_flow])) : fields),
                          build_.boolean(plan && plan->mode == Plan::Mode::in_order), is_followed,
                          text(counts_strings ? string_counts_line : "")});
  }

  const Expr& explain_;
  const ExprBuilder build_;
  Arena& arena_;
};

}  // namespace

const Expr& last_step_of(const Expr& flow) {
  if (flow.op == Op::if_ && flow.integer == followed_flow) return last_step_of(*flow.kids[1]);
  if (flow.op == Op::finally_) return last_step_of(*flow.kids[0]);
  if (flow.op != Op::block || flow.kids.empty()) return value_of(flow);
  const Expr &first = *flow.kids[0], &last = *flow.kids.back();
  const bool is_kept = first.op == Op::set_local && last.op == Op::local && first.index == last.index;
  return last_step_of(is_kept ? *first.kids[0] : last);
}

std::vector<const Expr*> steps_of(const Expr& flow) {
  // A conversion puts its operand into a variable first, so the flow need not be the last statement.
  const Expr& step = has_stream(&last_step_of(flow)) ? last_step_of(flow) : flow;
  const bool is_call = step.op == Op::call || step.op == Op::native;
  const auto input = std::ranges::find_if(step.kids, has_stream);
  if (input == step.kids.end() || (is_stream(step) && (!is_call || input != step.kids.begin()))) return {&step};
  std::vector<const Expr*> steps = steps_of(**input);
  if (is_call) steps.push_back(&step);
  return steps;
}

const Expr* plan_text(const Expr& explain, const Plan* plan, core::FnInstance& function, Arena& arena) {
  return PlanWriter(explain, function, arena).write(plan);
}

}  // namespace m31::code
