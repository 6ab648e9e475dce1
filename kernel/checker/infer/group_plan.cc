#include "kernel/checker/infer/group_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/syntax/printer.h"

namespace m31::types {
namespace {

// In these patterns, {s} is the state of the step, {f} its argument, {x} its input, and {item} what it keeps. {like}
// and {likeItem} are empty lists of their types. `moved` makes columns for partitions, and `absorb` adds such columns.
// Without these two, the state is a column itself, and is added by `merge`.
struct StepCode {
  std::string_view label, start, add, can_merge, merge, moved, absorb;
};

constexpr StepCode stage_code(std::string_view absorb) { return {.start = "_noFailures({like})", .absorb = absorb}; }
constexpr StepCode sum_code(std::string_view label, std::string_view add) {
  return {label,
          "_noGroupSums({like})",
          add,
          "_canMergeGroupSums({s}, more.{s}, places)",
          "_mergeGroupSums({s}, more.{s}, places)",
          "_movedSums(states.{s})",
          "_absorbSums({s}, more.{s}, places)"};
}
constexpr StepCode leaders_code(std::string_view label, std::string_view start) {
  return {label,
          start,
          "if not _lead({s}, at, {x}, {item}): _leadOddly({s}, at, {x}, {item})",
          "_commonKind({s}.kind, more.{s}.kind) >= 0",
          "_mergeLeaders({s}, more.{s}, places)",
          "{{states.{s}.marks, states.{s}.items, states.{s}.others}}",
          "_absorbLeaders({s}, more.{s}, places)"};
}
constexpr std::string_view first_failure = "for i, x in more.{s}: if places[i] not in {s}: {s}[places[i]] = x";
constexpr std::string_view add_to_sums = "if not _addToGroup({s}, at, {x}): _ = _addUnusual({s}, keys, at, {x})";
constexpr std::string_view start_lists = "_noLists({like})";

// They are in the order of GroupPlan::Kind.
constexpr StepCode step_codes[] = {
    {},
    stage_code(first_failure),
    stage_code("for i, x in more.{s}: {s}[places[i]] = x"),
    stage_code(first_failure),
    {},
    sum_code("mean",
             "if not _addToGroup({s}, at, {x}) and not _addUnusual({s}, keys, at, {x}): "
             "_ = _checkedSum((at, 0), {s}, watch.function)"),
    {"count", "_noCounts()", "if at < len({s}): {s}[at] += 1 else: _countFirst({s}, at)", "",
     "_mergeGroupCounts({s}, more.{s}, places)"},
    sum_code("sum", add_to_sums),
    sum_code("mean", add_to_sums),
    leaders_code("min", "_noLeaders({like}, {likeItem}, 1, 0)"),
    leaders_code("max", "_noLeaders({like}, {likeItem}, 1, 1)"),
    leaders_code("top", "_noLeaders({like}, {likeItem}, {f}, 2)"),
    {"first", start_lists, "_keepFirst({s}, at, {x})", "",
     "for i in 0..len(more.{s}): for x in more.{s}[i]: _keepFirst({s}, places[i], x)"},
    {"last", start_lists, "_keepLast({s}, at, {x})", "",
     "for i in 0..len(more.{s}): for x in more.{s}[i]: _keepLast({s}, places[i], x)"},
    {"distinct values", "_noDistinct({like})", "_keepDistinct({s}, at, {x})", "",
     "_mergeDistinct({s}, more.{s}.lists, places)", "{{states.{s}.lists}}"},
    {"all values", start_lists, "_keepValue({s}, at, {x}); valueCount += 1", "", "_mergeValues({s}, more.{s}, places)"},
    {"counts by key", "_noKeyCounts({like})", "_countOne({s}, {x})", "", "_mergeCounts({s}, more.{s})"},
    {"sums by key", "_noKeySums({like})", "_addKeySum({s}, {x})", "_canMergeKeySums(_thisFlow(), {s}, more.{s})",
     "_mergeKeySums({s}, more.{s})"},
};

const StepCode& code_of(const GroupPlan::Step& step) { return step_codes[std::to_underlying(step.kind)]; }
bool is_group_stage(const GroupPlan::Step& step) { return code_of(step).add.empty(); }

constexpr std::string_view end_pattern =
    R"(fn {name}[T](xs: Stream[T], key{parameters}, description: String, mayPartition: Bool):
  like0: List[T] = []
  keys, hasFailed = _keyTable([key(x) for x in like0]), False
{starts}  watch, rowCount, valueCount, due = _watch("{written}", mayPartition), 0, 0, 0
  form = {{columns: states => {{{moved}}}, emptied: states => {{states.hasFailed{emptied}}}, absorbed: {absorber}}}
  for x0 in xs:
    at = _numberOf(keys, key(x0))
{adds}    rowCount += 1
    if rowCount >= due:
      due = {review}
      if watch.isFull: {move}
  for part in _parts(_partOfGroups(watch, {table}, form, (rowCount, valueCount))):
    due = {review}
    if _mustMoveFor(watch, keys, part): {move}
    places, more = _numbersOf(keys, part.keys), part.states
    if more.hasFailed or not _canFollow(_thisFlow(), keys, part){refusals}: _refusePart()
    else:
      _adoptKeys(keys, part.keys, places)
      _follow(watch, part)
      rowCount += part.counts[0]
      valueCount += part.counts[1]
{merges}  {{watch, table: {table}, form}}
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

std::size_t GroupPlan::add(const Step& step) {
  const auto accumulator = [](Kind kind) { return kind == Kind::mean ? Kind::sum : kind; };
  const auto found = std::ranges::find_if(steps_, [&](const Step& each) {
    return accumulator(each.kind) == accumulator(step.kind) && each.parent == step.parent &&
           each.keeps_source == step.keeps_source &&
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
    if (step.kind == Kind::cell) {
      line("x{n} = _cell({f}({x}))");
      text += statements_below(i, indent);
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
    const StepCode& code = code_of(step);
    if (step.argument || is_group_stage(step)) parameters += expand(", {f}", i);
    if (step.kind == Kind::cell) {
      starts += expand("  like{n}: List[Any] = []\n", i);
      continue;
    }
    if (is_group_stage(step) && step.kind != Kind::filter)
      starts += expand("  like{n} = [{f}(x) for x in {like}]\n", i);
    starts += expand("  {s} = " + std::string(code.start) + "\n", i);
    moved +=
        expand((moved.empty() ? "{s}: " : ", {s}: ") + std::string(code.moved.empty() ? "states.{s}" : code.moved), i);
    if (step.kind == Kind::distinct) entries += expand(" + {s}.seen.count // 8", i);
    if (!code.can_merge.empty()) refusals += " or not (" + expand(code.can_merge, i) + ")";
    if (!code.merge.empty()) merges += "      " + expand(code.merge, i) + "\n";
  }
  const std::string table = "(keys, {hasFailed" + for_each_state(", {s}") + "})";
  const std::string review = "_reviewed(watch, _thisFlow(), (rowCount, " + entries + ", valueCount), keys.needsOrder)";
  const std::string move = "(table = _moved(watch.partitioner, " + table + ", form); valueCount = 0; keys = table[0]" +
                           for_each_state(state_of_table) + ")";
  return fmt::format(end_pattern, fmt::arg("name", name), fmt::arg("absorber", absorber), fmt::arg("written", written),
                     fmt::arg("parameters", parameters), fmt::arg("starts", starts), fmt::arg("moved", moved),
                     fmt::arg("emptied", for_each_state(", {s}: _emptied(states.{s})")),
                     fmt::arg("adds", statements_below(0, "    ")), fmt::arg("table", table),
                     fmt::arg("review", review), fmt::arg("move", move), fmt::arg("refusals", refusals),
                     fmt::arg("merges", merges));
}

std::string GroupPlan::absorber_named(std::string_view name) const {
  std::string absorbs;
  for (std::size_t i = 1; i < steps_.size(); ++i) {
    const StepCode& code = code_of(steps_[i]);
    absorbs += "    " + expand(code.absorb.empty() ? code.merge : code.absorb, i) + "\n";
  }
  return fmt::format(absorber_pattern, fmt::arg("name", name), fmt::arg("absorbs", absorbs),
                     fmt::arg("states_of_table", for_each_state(state_of_table)),
                     fmt::arg("states", for_each_state(", {s}")));
}

std::string GroupPlan::description() const {
  std::vector<std::string_view> labels;
  for (const Step& step : steps_)
    if (!is_group_stage(step))
      labels.push_back(step.kind == Kind::values && step.parent == 0 ? "all rows" : code_of(step).label);
  return labels.empty() ? "only the key" : fmt::format("{}", fmt::join(labels, ", "));
}

}  // namespace m31::types
