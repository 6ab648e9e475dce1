#include "kernel/code/flows/flow_report.h"

#include <algorithm>
#include <vector>

#include "kernel/base/strings.h"
#include "kernel/code/flows/used_fields.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;

// Returns the source of the flow, and then each call that is applied to it.
std::vector<const Expr*> steps_of(const Expr& flow) {
  const bool is_set = flow.op == Op::make_record && types::is_set(flow.type);
  if (is_set || (flow.op == Op::block && !flow.kids.empty())) return steps_of(*flow.kids.back());
  const bool is_applied = (flow.op == Op::call || flow.op == Op::native) && !flow.kids.empty();
  std::vector<const Expr*> steps = is_applied ? steps_of(*flow.kids[0]) : std::vector<const Expr*>();
  steps.push_back(&flow);
  return steps;
}

std::string shown(const Expr& call) {
  if (stage_name(call) == "set_words._members") return "Set";
  if (stage_name(call) == "_countDistinct") return "distinct | count";
  if (stage_name(call).starts_with("_accumulate")) return "groupBy(..)";
  return std::string(stage_name(call)) + (call.kids.size() > 1 && !is_reader(call) ? "(..)" : "");
}

std::string fields_read_by(std::span<const Expr* const> steps) {
  const auto narrowing = std::ranges::find_if(steps, [](const Expr* step) { return is_narrowing(*step); });
  if (narrowing == steps.end()) return {};
  std::vector<std::string_view> names;
  for (const Expr* name : (*narrowing)->kids.subspan(1)) names.push_back(name->text);
  return "; read: " + (names.empty() ? "no field" : listed(names));
}

std::string why_not_split(std::span<const Expr* const> steps) {
  for (const Expr* step : steps.subspan(1)) {
    if (is_narrowing(*step) || (is_reader(*step) && may_be_source(*step))) continue;
    if (step->op == Op::call && !step->callee->effects.empty())
      return shown(*step) + " uses " + listed(step->callee->effects);
    if (!is_itemwise(*step)) return shown(*step) + " takes the items in order, and no function comes before it";
  }
  return "no function is applied to the items, and handing them over would take longer than reading them";
}

}  // namespace

FlowReport report_on(const Expr& flow, std::span<const SplitPart> parts) {
  const std::vector<const Expr*> steps = steps_of(flow);
  for (const SplitPart& part : parts) {
    const auto last = std::ranges::find(steps, part.end ? part.end : part.chain.middle.back());
    if (last == steps.end()) continue;
    std::string stages;
    for (const Expr* step : std::span(steps.begin() + 1, last + 1))
      if (!is_narrowing(*step)) stages += (stages.empty() ? "" : " | ") + shown(*step);
    return {stages, fields_read_by(steps)};
  }
  return {"", why_not_split(steps) + fields_read_by(steps)};
}

}  // namespace m31::code
