#include "kernel/checker/flows/aggregates.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/ensure.h"

namespace m31::types {
namespace {

constexpr Aggregate on_sums(Aggregate own) {
  own.start = "_noGroupSums({like})";
  if (own.add.empty()) own.add = "if not _addToGroup({s}, at, {x}): _ = _addUnusual({s}, keys, at, {x})";
  own.can_merge = "_canMergeGroupSums({s}, more.{s}, places)";
  own.merge = "_mergeGroupSums({s}, more.{s}, places)";
  own.moved = "_movedSums(states.{s})";
  own.absorb = "_absorbSums({s}, more.{s}, places)";
  return own;
}

constexpr Aggregate on_leaders(Aggregate own) {
  own.add = "if not _lead({s}, at, {x}, {item}): _leadOddly({s}, at, {x}, {item})";
  own.can_merge = "_commonKind({s}.kind, more.{s}.kind) >= 0";
  own.merge = "_mergeLeaders({s}, more.{s}, places)";
  own.moved = "_movedLeaders(states.{s})";
  own.absorb = "_absorbLeaders({s}, more.{s}, places)";
  own.read = "_leadersOf(at, {s})";
  own.is_applied_again = true;
  return own;
}

constexpr Aggregate on_distinct(Aggregate own) {
  own.label = "distinct values";
  own.start = "_noDistinct({like})";
  own.add = "_keepDistinct({s}, at, {x})";
  own.merge = "_mergeDistinct({s}, more.{s}, places)";
  own.moved = "_movedDistinct(states.{s})";
  own.absorb = "_absorbDistinct({s}, more.{s}.lists, places)";
  own.weight = "{s}.seen.count // 8";
  return own;
}

// The functions are those of share/m31/group_summaries.m31. A program cannot call a name that begins with `_`.
// clang-format off
constexpr Aggregate aggregates[] = {
    {.names = "count len", .name_by = "count", .label = "count", .start = "_noCounts()",
     .add = "_countRow({s}, at)",
     .merge = "_mergeGroupCounts({s}, more.{s}, places)", .read = "{s}.get(at, 0)", .stage = GroupStage::filter},
    {.names = "isEmpty", .label = "count", .start = "_noCounts()",
     .add = "_countRow({s}, at)",
     .merge = "_mergeGroupCounts({s}, more.{s}, places)", .read = "{s}.get(at, 0) == 0"},
    on_sums({.names = "sum", .name_by = "sumBy", .label = "sum", .read = "_groupSum(at, {s})"}),
    on_sums({.names = "mean", .name_by = "meanBy", .label = "mean", .read = "_groupMean(at, {s})"}),
    on_leaders({.names = "min", .name_by = "minBy", .label = "min", .start = "_noLeaders({like}, {likeItem}, 1, 0, {isItem})"}),
    on_leaders({.names = "max", .name_by = "maxBy", .label = "max", .start = "_noLeaders({like}, {likeItem}, 1, 1, {isItem})"}),
    on_leaders({.names = "top", .name_by = "topBy", .label = "top", .start = "_noLeaders({like}, {likeItem}, {f}, 2)",
                .stage = GroupStage::map_backwards, .takes_count = true, .returns_list = true}),
    {.names = "first", .label = "first", .start = "_noLists({like})", .add = "_keepFirst({s}, at, {x})",
     .merge = "for i in 0..len(more.{s}): for x in more.{s}[i]: _keepFirst({s}, places[i], x)",
     .read = "_valuesOf(at, {s})", .is_applied_again = true},
    {.names = "last", .label = "last", .start = "_noLists({like})", .add = "_keepLast({s}, at, {x})",
     .merge = "for i in 0..len(more.{s}): for x in more.{s}[i]: _keepLast({s}, places[i], x)",
     .read = "_valuesOf(at, {s})", .is_applied_again = true},
    on_distinct({.names = "distinct uniq toSet", .read = "_distinctValues(at, {s})", .is_applied_again = true,
                 .returns_list = true}),
    on_distinct({.names = "_distinctCount", .read = "_distinctCount(at, {s})"}),
    {.names = "_values", .label = "all values", .start = "_noLists({like})",
     .add = "_keepValue({s}, at, {x}); valueCount += 1", .merge = "_mergeValues({s}, more.{s}, places)",
     .read = "_valuesOf(at, {s})"},
    {.names = "freq", .name_by = "countBy", .label = "counts by key", .start = "_noKeyCounts({like})",
     .add = "_countOne({s}, {x})", .merge = "_mergeCounts({s}, more.{s})",
     .read = "(sorted = {s}; _inKeyOrder(sorted))", .needs_one_group = true},
    {.names = "_sumsByKey", .label = "sums by key", .start = "_noKeySums({like})", .add = "_addKeySum({s}, {x})",
     .can_merge = "_canMergeKeySums(_thisFlow(), {s}, more.{s})", .merge = "_mergeKeySums({s}, more.{s})",
     .read = "_keySumsOf({s})", .needs_one_group = true},
    // These two are `meanBy` and `sumBy` with a key, which raise their errors at once. `_mergeSumsAt` merges all sums
    // or none, which suffices for the only aggregate of a plan.
    on_sums({.names = "_keyedMean", .label = "mean",
             .add = "if not _addToGroup({s}, at, {x}) and not _addUnusual({s}, keys, at, {x}): "
                    "_ = _checkedSum(at, {s}, \"meanBy\")",
             .read = "_meanOfCells(_checkedSum(at, {s}, \"meanBy\"), True)"}),
    {.names = "_keyedSum", .label = "sum", .start = "[_firstSum(x) for x in {like}]",
     .add = "if not _addInPlace({s}, at, {x}): _addAt({s}, at, {x})",
     .can_merge = "_mergeSumsAt({s}, more.{s}, places)",
     .absorb = "_absorbTotals({s}, more.{s}, places, partition, block[0])", .read = "_finalSum({s}[at])"},
};
// clang-format on

}  // namespace

bool Aggregate::has_name(std::string_view name) const {
  return std::ranges::any_of(std::views::split(names, ' '), [&](auto each) { return std::ranges::equal(each, name); });
}

std::span<const Aggregate> all_aggregates() { return aggregates; }

const Aggregate& aggregate_named(std::string_view name) {
  const auto* const found =
      std::ranges::find_if(aggregates, [&](const Aggregate& each) { return each.has_name(name); });
  ENSURE(found != std::end(aggregates));
  return *found;
}

}  // namespace m31::types
