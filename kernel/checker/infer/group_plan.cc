#include "kernel/checker/infer/group_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/syntax/printer.h"

namespace m31::types {
namespace {

// In these patterns, {s} is the state of the step, {f} its argument, {x} its input, and {item} what it keeps. {like}
// and {likeItem} are empty lists of their types.
struct StepCode {
  std::string_view label, start, add, can_merge, merge;
};

constexpr std::string_view start_stage = "_noFailures({like})", start_lists = "_noLists({like})";
constexpr std::string_view start_sums = "_noGroupSums({like})";
constexpr std::string_view add_to_sums = "if not _addToGroup({s}, at, {x}): _addToSpilled({s}, at, {x})";
constexpr std::string_view can_merge_sums = "_canMergeGroupSums({s}, part.{s}, places)";
constexpr std::string_view merge_sums = "_mergeGroupSums({s}, part.{s}, places)";
constexpr std::string_view add_to_leaders = "if not _lead({s}, at, {x}, {item}): _leadOddly({s}, at, {x}, {item})";
constexpr std::string_view can_merge_leaders = "_commonKind({s}.kind, part.{s}.kind) >= 0";
constexpr std::string_view merge_leaders = "_mergeLeaders({s}, part.{s}, places)";

// They are in the order of GroupPlan::Kind.
constexpr StepCode step_codes[] = {
    {},
    {.start = start_stage},
    {.start = start_stage},
    {.start = start_stage},
    {"count", "_noCounts()", "if at < len({s}): {s}[at] += 1 else: _countFirst({s}, at)", "",
     "_mergeGroupCounts({s}, part.{s}, places)"},
    {"sum", start_sums, add_to_sums, can_merge_sums, merge_sums},
    {"mean", start_sums, add_to_sums, can_merge_sums, merge_sums},
    {"min", "_noLeaders({like}, {likeItem}, 1, 0)", add_to_leaders, can_merge_leaders, merge_leaders},
    {"max", "_noLeaders({like}, {likeItem}, 1, 1)", add_to_leaders, can_merge_leaders, merge_leaders},
    {"top", "_noLeaders({like}, {likeItem}, {f}, 2)", add_to_leaders, can_merge_leaders, merge_leaders},
    {"first", start_lists, "_keepFirst({s}, at, {x})", "",
     "for i in 0..len(part.{s}): for x in part.{s}[i]: _keepFirst({s}, places[i], x)"},
    {"last", start_lists, "_keepLast({s}, at, {x})", "",
     "for i in 0..len(part.{s}): for x in part.{s}[i]: _keepLast({s}, places[i], x)"},
    {"distinct values", "_noDistinct({like})", "_keepDistinct({s}, at, {x})", "",
     "for i in 0..len(part.{s}.lists): for x in part.{s}.lists[i]: _keepDistinct({s}, places[i], x)"},
    {"all values", start_lists, "_keepValue({s}, at, {x})", "", "_mergeValues({s}, part.{s}, places)"},
};

const StepCode& code_of(const GroupPlan::Step& step) { return step_codes[std::to_underlying(step.kind)]; }
bool is_group_stage(const GroupPlan::Step& step) { return code_of(step).add.empty(); }

constexpr std::string_view function_pattern = R"(fn {name}[T](xs: Stream[T], key{parameters}, description: String):
  like0: List[T] = []
  keys, hasFailed = _keyTable([key(x) for x in like0]), False
{starts}  for x0 in xs:
    at = _numberOf(keys, key(x0))
{adds}  for part in _parts({{keys, hasFailed{states}}}):
    places = _numbersOf(keys, part.keys)
    if part.hasFailed{refusals}: _refusePart()
    else:
      _adoptKeys(keys, part.keys, places)
{merges}  states = {{hasFailed{states}}}
  _byKey(keys, [(group, states) for group in 0..keys.count])
)";

}  // namespace

std::size_t GroupPlan::add(const Step& step) {
  const auto found = std::ranges::find_if(steps_, [&](const Step& each) {
    return each.kind == step.kind && each.parent == step.parent && each.keeps_source == step.keeps_source &&
           (!step.argument || syntax::print(*each.argument) == syntax::print(*step.argument));
  });
  if (found != steps_.end()) return static_cast<std::size_t>(found - steps_.begin());
  steps_.push_back(step);
  return steps_.size() - 1;
}

std::vector<const syntax::Node*> GroupPlan::arguments() const {
  std::vector<const syntax::Node*> all;
  for (const Step& step : steps_)
    if (step.argument) all.push_back(step.argument);
  return all;
}

std::string GroupPlan::expand(std::string_view pattern, std::size_t step) const {
  // A filter passes on the variable of its own input.
  const auto input_of = [&](std::size_t number) {
    for (number = steps_[number].parent; steps_[number].kind == Kind::filter;) number = steps_[number].parent;
    return number;
  };
  const std::size_t input = input_of(step), item = steps_[step].keeps_source ? input_of(input) : input;
  const auto named = [](const char* prefix, std::size_t number) { return prefix + std::to_string(number); };
  return fmt::format(fmt::runtime(pattern), fmt::arg("n", step), fmt::arg("s", field_of(step)),
                     fmt::arg("f", named("f", step)), fmt::arg("x", named("x", input)),
                     fmt::arg("item", named("x", item)), fmt::arg("like", named("like", input)),
                     fmt::arg("likeItem", named("like", item)));
}

// A stage keeps the input on which it has failed, so that reading the group can raise the same error again.
std::string GroupPlan::statements_below(std::size_t parent, const std::string& indent) const {
  std::string text;
  for (std::size_t i = parent + 1; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    if (step.parent != parent) continue;
    const auto line = [&](std::string_view pattern) { text.append(indent).append(expand(pattern, i)).append("\n"); };
    if (!is_group_stage(step)) {
      line(code_of(step).add);
      continue;
    }
    line(step.kind == Kind::map_backwards ? "if True:" : "if not hasFailed or at not in {s}:");
    line("  try:");
    line(step.kind == Kind::filter ? "    if {f}({x}):" : "    x{n} = {f}({x})");
    text += statements_below(i, indent + (step.kind == Kind::filter ? "      " : "    "));
    line("  catch e: ({s}[at] = {x}; hasFailed = True)");
  }
  return text;
}

std::string GroupPlan::function_named(std::string_view name) const {
  std::string parameters, starts, states, refusals, merges;
  for (std::size_t i = 1; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    const StepCode& code = code_of(step);
    if (step.argument) parameters += expand(", {f}", i);
    if (is_group_stage(step) && step.kind != Kind::filter)
      starts += expand("  like{n} = [{f}(x) for x in {like}]\n", i);
    starts += expand("  {s} = " + std::string(code.start) + "\n", i);
    states += expand(", {s}", i);
    if (!code.can_merge.empty()) refusals += " or not (" + expand(code.can_merge, i) + ")";
    if (!code.merge.empty()) merges += "      " + expand(code.merge, i) + "\n";
  }
  return fmt::format(function_pattern, fmt::arg("name", name), fmt::arg("parameters", parameters),
                     fmt::arg("starts", starts), fmt::arg("adds", statements_below(0, "    ")),
                     fmt::arg("states", states), fmt::arg("refusals", refusals), fmt::arg("merges", merges));
}

std::string GroupPlan::description() const {
  std::vector<std::string_view> labels;
  for (const Step& step : steps_)
    if (!is_group_stage(step)) labels.push_back(code_of(step).label);
  return labels.empty() ? "only the key" : fmt::format("{}", fmt::join(labels, ", "));
}

}  // namespace m31::types
