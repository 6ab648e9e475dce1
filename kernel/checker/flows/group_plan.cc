#include "kernel/checker/flows/group_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/syntax/printer.h"

namespace m31::types {
namespace {

// The state of a stage has the input on which it has failed for each group.
Aggregate code_of(const GroupPlan::Step& step) {
  if (step.aggregate) return *step.aggregate;
  if (step.stage == GroupStage::map_at_once) return {};
  return {.start = "_noFailures({like})",
          .absorb = step.stage == GroupStage::map_backwards
                        ? "for i, x in more.{s}: {s}[places[i]] = x"
                        : "for i, x in more.{s}: if places[i] not in {s}: {s}[places[i]] = x"};
}

// A line that begins with {p} is a comment in a plan that never uses partitions, which saves a one-liner milliseconds.
// One with {k} is a comment if the states grow with the rows, since longer splits then save nothing.
constexpr std::string_view end_pattern = R"(fn {name}[T](xs: Stream[T], key{parameters}, mayPartition):
  like0: List[T] = []
  keys, hasFailed, watch, form = _keyTable([key(x) for x in like0]), False, {watch}, {form}
{starts}  rowCount, valueCount, due = 0, 0, 0
  for x0 in xs:
    at = _numberOf(keys, key(x0))
{adds}    {p}rowCount += 1
    {p}if _isReviewDue(rowCount, due):
      {p}due = {review}
      {p}if watch.isFull: {move}
  for part in _parts(_partOfGroups(watch, {table}, form, (rowCount, valueCount))):
    {p}due = {review}
    {p}if _mustMoveFor(watch, keys, part): {move}
    places, more = _numbersOf(keys, part.keys), part.states
    if more.hasFailed or not _canFollow(_thisFlow(), keys, part){refusals}: _refusePart()
    else:
      {k}if not keys.isPartial: _noteKeys(_thisFlow(), part.keys.count, keys.count)
      _adoptKeys(keys, part.keys, places)
      {p}_follow(watch, part); rowCount += part.counts[0]; valueCount += part.counts[1]
{merges}  {{watch, table: {table}, form, valueAt: (states, at) => {value}}}
)";

constexpr std::string_view absorber_pattern = R"(fn {name}(table, partition: _Partition, last):
  keys = table[0]{states_of_table}
  hasFailed = False
  positions: List[Int] = []
  for block in _blocksOf(partition, last):
    places, more = _placesOf(keys, positions, block[0], block[1]), block[2]
{absorbs}  ((keys, {{hasFailed{states}}}), positions)
)";
constexpr std::string_view state_of_table = "; {s} = table[1].{s}";

}  // namespace

GroupPlan GroupPlan::of_one(std::string_view aggregate, bool has_function) {
  GroupPlan plan;
  plan.is_of_one_ = true;
  plan.add({.aggregate = &aggregate_named(aggregate),
            .parent = has_function ? plan.add({.stage = GroupStage::map_at_once}) : 0});
  return plan;
}

// `sum` and `mean` share a state, because they fill it with the same code.
std::size_t GroupPlan::add(const Step& step) {
  const auto found = std::find_if(steps_.begin() + 1, steps_.end(), [&](const Step& each) {
    return code_of(each).start == code_of(step).start && code_of(each).add == code_of(step).add &&
           each.stage == step.stage && each.parent == step.parent && each.keeps_source == step.keeps_source &&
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
    for (number = steps_[number].parent; steps_[number].stage == GroupStage::filter;) number = steps_[number].parent;
    return number;
  };
  const std::size_t input = input_of(step), item = steps_[step].keeps_source ? input_of(input) : input;
  const auto named = [](const char* prefix, std::size_t number) { return prefix + std::to_string(number); };
  return fmt::format(fmt::runtime(pattern), fmt::arg("n", step), fmt::arg("s", field_of(step)),
                     fmt::arg("f", named("f", step)), fmt::arg("x", named("x", input)),
                     fmt::arg("item", named("x", item)), fmt::arg("like", named("like", input)),
                     fmt::arg("likeItem", named("like", item)), fmt::arg("isItem", item == input ? "True" : "False"));
}

// A stage keeps the input on which it has failed, so that reading the group can raise the same error again.
std::string GroupPlan::statements_below(std::size_t parent, const std::string& indent) const {
  std::string text;
  for (std::size_t i = parent + 1; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    if (step.parent != parent) continue;
    const auto line = [&](std::string_view pattern) { text.append(indent).append(expand(pattern, i)).append("\n"); };
    if (step.aggregate) {
      line(code_of(step).add);
      continue;
    }
    if (step.stage == GroupStage::map_at_once) {
      line("x{n} = {f}({x})");
      text += statements_below(i, indent);
      continue;
    }
    line(step.stage == GroupStage::map_backwards ? "if True:" : "if not hasFailed or at not in {s}:");
    line("  try:");
    line(step.stage == GroupStage::filter ? "    if {f}({x}):" : "    x{n} = {f}({x})");
    text += statements_below(i, indent + (step.stage == GroupStage::filter ? "      " : "    "));
    line("  catch e: ({s}[at] = {x}; hasFailed = True)");
  }
  return text;
}

std::string GroupPlan::for_each_state(std::string_view pattern) const {
  std::string text;
  for (std::size_t i = 1; i < steps_.size(); ++i)
    if (!code_of(steps_[i]).start.empty()) text += expand(pattern, i);
  return text;
}

std::string GroupPlan::end_named(std::string_view name, std::string_view absorber, std::string_view written) const {
  std::string parameters, starts, refusals, merges, moved, entries = "keys.count";
  for (std::size_t i = 1; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    const Aggregate code = code_of(step);
    if (step.argument || !step.aggregate) parameters += expand(", {f}", i);
    if (!step.aggregate && step.stage != GroupStage::filter)
      starts += expand("  like{n} = [{f}(x) for x in {like}]\n", i);
    if (code.start.empty()) continue;
    starts += expand("  {s} = " + std::string(code.start) + "\n", i);
    moved +=
        expand((moved.empty() ? "{s}: " : ", {s}: ") + std::string(code.moved.empty() ? "states.{s}" : code.moved), i);
    if (!code.weight.empty()) entries += " + " + expand(code.weight, i);
    if (!code.can_merge.empty()) refusals += " or not (" + expand(code.can_merge, i) + ")";
    if (!code.merge.empty()) merges += "      " + expand(code.merge, i) + "\n";
  }
  const std::string table = "(keys, {hasFailed" + for_each_state(", {s}") + "})";
  const std::string review = "_reviewed(watch, _thisFlow(), (rowCount, " + entries + ", valueCount), keys.needsOrder)";
  const std::string move = "(table = _moved(watch.partitioner, " + table + ", form); valueCount = 0; keys = table[0]" +
                           for_each_state(state_of_table) + ")";
  const std::string value = is_of_one_ ? fmt::format(fmt::runtime(code_of(steps_.back()).read),
                                                     fmt::arg("s", "states." + field_of(steps_.size() - 1)))
                                       : "(at, states)";
  const std::string form =
      fmt::format("{{columns: states => {{{}}}, emptied: states => {{states.hasFailed{}}}, absorbed: {}}}", moved,
                  for_each_state(", {s}: _emptied(states.{s})"), absorber);
  const bool stays = absorber.empty();
  return fmt::format(
      end_pattern, fmt::arg("name", name), fmt::arg("p", stays ? "# " : ""),
      fmt::arg("k", groups_worth_making() > 0 ? "# " : ""),
      fmt::arg("watch", stays ? "None" : fmt::format("_watch(\"{}\", mayPartition)", written)),
      fmt::arg("form", stays ? "None" : form), fmt::arg("value", value), fmt::arg("parameters", parameters),
      fmt::arg("starts", starts), fmt::arg("adds", statements_below(0, "    ")), fmt::arg("table", table),
      fmt::arg("review", review), fmt::arg("move", move), fmt::arg("refusals", refusals), fmt::arg("merges", merges));
}

std::string GroupPlan::absorber_named(std::string_view name) const {
  std::string absorbs;
  for (std::size_t i = 1; i < steps_.size(); ++i) {
    const Aggregate code = code_of(steps_[i]);
    absorbs += "    " + expand(code.absorb.empty() ? code.merge : code.absorb, i) + "\n";
  }
  return fmt::format(absorber_pattern, fmt::arg("name", name), fmt::arg("absorbs", absorbs),
                     fmt::arg("states_of_table", for_each_state(state_of_table)),
                     fmt::arg("states", for_each_state(", {s}")));
}

std::string GroupPlan::reader_named(std::string_view name, const Aggregate& aggregate) {
  return fmt::format("fn {}(g, s):\n  at = g[0]\n  {}\n", name,
                     fmt::format(fmt::runtime(aggregate.read), fmt::arg("s", "s")));
}

// Lists of values grow with the rows. Leaders become slow once most rows are among the first of their group, unless
// they are flat.
std::int64_t GroupPlan::groups_worth_making() const {
  constexpr std::int64_t for_values = 16, for_leaders = 2048;
  std::int64_t least = 0;
  for (const Step& step : steps_) {
    if (!step.aggregate) continue;
    if (step.aggregate->start == aggregate_named("distinct").start || step.aggregate->has_name("_values"))
      return for_values;
    const bool is_flat = !step.keeps_source && (step.aggregate->has_name("min") || step.aggregate->has_name("max"));
    if (step.aggregate->is_applied_again && !is_flat) least = for_leaders;
  }
  return least;
}

std::optional<std::string_view> GroupPlan::only_leader() const {
  if (steps_.size() != 3 || !steps_[2].keeps_source || steps_[1].stage == GroupStage::filter) return std::nullopt;
  return steps_[2].aggregate->label;
}

std::string GroupPlan::description() const {
  std::vector<std::string_view> labels;
  for (const Step& step : steps_)
    if (step.aggregate)
      labels.push_back(step.aggregate->has_name("_values") && step.parent == 0 ? "all rows" : code_of(step).label);
  return labels.empty() ? "only the key" : fmt::format("{}", fmt::join(labels, ", "));
}

}  // namespace m31::types
