// The roles that the library's functions have in a flow. The checker, the code generator and the native functions all
// look them up here.
#pragma once

#include <cstdint>
#include <string_view>

namespace m31::code {

enum class Role : std::uint32_t {
  lazy_stage = 1 << 0,  // The VM applies it to each item by itself.
  text_stage = 1 << 1,  // A native function applies it to each line by itself.
  matches_regex = 1 << 2,
  reader = 1 << 3,       // It turns text into rows.
  drops_items = 1 << 4,  // It leaves items out, but changes none.
  sieve = 1 << 5,        // Applying it to parts of its input first does not change its result.
  adds_columns = 1 << 6,
  for_each_node = 1 << 7,    // It is not a stage, but each node may apply it to its own rows.
  mergeable = 1 << 8,        // It leads to a loop over `_parts` (share/m31/flow_ends.m31).
  reads_once = 1 << 9,       // It reads its first argument once, and keeps little of it.
  also_for_lists = 1 << 10,  // It returns the same items for a stream as for a list.
  asks_reader = 1 << 11,     // It asks the reader about each row, so the reader must not be ahead of it.
  writes_parts = 1 << 12,    // It is an end whose effects only the owner has (share/m31/table_saving.m31).
  reads_sorted = 1 << 13,    // It does the same for a stream as for a list, so a sort before it need not make a list.
  stops_early = 1 << 14,     // It may leave the rest of its stream unread.
  shows_items = 1 << 15,     // It prints all items, and has no other effect.
  carries = 1 << 16,         // It is a stage whose state can pass from split to split (carrying_stages.h).
  in_order = 1 << 17,        // It is a further stage that returns the same items for a stream as for a list.
  collects = 1 << 18,        // It is an end whose parts are the items themselves.
  persists = 1 << 19,        // It leaves those on agents.
  takes_any_rows = 1 << 20,  // It returns the same for a stream as for a list, and a stream may save it memory.
};

struct FlowRoles {
  std::string_view name;
  std::uint32_t roles;
};

template <class... Roles>
constexpr FlowRoles with_roles(std::string_view name, Roles... roles) {
  return {name, (static_cast<std::uint32_t>(roles) | ...)};
}

inline constexpr FlowRoles flow_roles[] = {
    with_roles("csv", Role::reader),
    with_roles("json", Role::reader),
    with_roles("parquet", Role::reader),
    with_roles("tsv", Role::reader),

    with_roles("column", Role::text_stage),
    with_roles("findAll", Role::text_stage, Role::matches_regex),
    with_roles("lines", Role::text_stage),
    with_roles("lower", Role::text_stage),
    with_roles("matches", Role::text_stage, Role::matches_regex),
    with_roles("replace", Role::text_stage, Role::matches_regex),
    with_roles("split", Role::text_stage),
    with_roles("trim", Role::text_stage),
    with_roles("upper", Role::text_stage),
    with_roles("words", Role::text_stage),

    with_roles("compact", Role::lazy_stage, Role::drops_items, Role::also_for_lists),
    with_roles("dropMissing", Role::lazy_stage, Role::drops_items),
    with_roles("fillMissing", Role::lazy_stage),
    with_roles("filter", Role::lazy_stage, Role::drops_items, Role::also_for_lists),
    with_roles("flatMap", Role::lazy_stage),
    with_roles("flatten", Role::lazy_stage),
    with_roles("map", Role::lazy_stage, Role::also_for_lists),
    with_roles("parse", Role::lazy_stage),
    with_roles("parseLines", Role::lazy_stage),

    with_roles("joinBy", Role::adds_columns),
    with_roles("withFile", Role::adds_columns, Role::for_each_node, Role::asks_reader),
    with_roles("withKeys", Role::adds_columns, Role::for_each_node, Role::asks_reader),
    with_roles("typed", Role::for_each_node),

    with_roles("_counted", Role::lazy_stage, Role::drops_items),
    with_roles("_inOrder", Role::drops_items),
    with_roles("_onceInOrder", Role::drops_items),
    with_roles("_withHeader", Role::drops_items),
    with_roles("chunk", Role::carries),
    with_roles("countRuns", Role::in_order),
    with_roles("distinct", Role::sieve),
    with_roles("drop", Role::drops_items, Role::also_for_lists),
    with_roles("dropWhile", Role::drops_items),
    with_roles("enumerate", Role::carries),
    with_roles("first", Role::stops_early),
    with_roles("scan", Role::in_order),
    with_roles("take", Role::drops_items, Role::stops_early),
    with_roles("takeWhile", Role::drops_items, Role::stops_early),
    with_roles("uniq", Role::sieve),
    with_roles("uniqBy", Role::drops_items),
    with_roles("window", Role::also_for_lists, Role::carries),
    with_roles("zip", Role::stops_early),

    with_roles("_collected", Role::collects),
    with_roles("_persisted", Role::collects, Role::persists),

    with_roles("_previewed", Role::shows_items),
    with_roles("_printAnyTable", Role::shows_items),
    with_roles("_printEncoded", Role::shows_items, Role::writes_parts),
    with_roles("_printFlow", Role::shows_items, Role::writes_parts),
    with_roles("_printInParts", Role::shows_items),
    with_roles("_printOutput", Role::shows_items),
    with_roles("_printRows", Role::shows_items, Role::writes_parts),
    with_roles("_printTable", Role::shows_items),
    with_roles("printLines", Role::shows_items),
    with_roles("stdout", Role::shows_items),

    with_roles("Set", Role::mergeable),
    with_roles("all", Role::mergeable, Role::reads_once, Role::stops_early, Role::reads_sorted),
    with_roles("any", Role::mergeable, Role::reads_once, Role::stops_early, Role::reads_sorted),
    with_roles("contains", Role::mergeable, Role::stops_early, Role::reads_sorted),
    with_roles("count", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("countBy", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("each", Role::reads_once, Role::reads_sorted),
    with_roles("find", Role::mergeable, Role::stops_early, Role::reads_sorted),
    with_roles("fold", Role::reads_once, Role::reads_sorted),
    with_roles("freq", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("groupBy", Role::takes_any_rows),
    with_roles("isEmpty", Role::mergeable, Role::stops_early, Role::reads_sorted),
    with_roles("last", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("len", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("max", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("maxBy", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("mean", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("meanBy", Role::mergeable, Role::reads_sorted),
    with_roles("median", Role::takes_any_rows),
    with_roles("min", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("minBy", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("quantile", Role::takes_any_rows),
    with_roles("sample", Role::takes_any_rows),
    with_roles("save", Role::reads_once, Role::reads_sorted),
    with_roles("_saveRows", Role::writes_parts),
    with_roles("stdev", Role::reads_once),
    with_roles("sum", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("sumBy", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("summarizeBy", Role::takes_any_rows),
    with_roles("toMap", Role::mergeable, Role::reads_sorted),
    with_roles("toSet", Role::mergeable, Role::reads_sorted),
    with_roles("top", Role::mergeable, Role::reads_once),
    with_roles("topBy", Role::mergeable, Role::reads_once, Role::reads_sorted),
    with_roles("variance", Role::reads_once),
};

// If a result is read once, the checker calls these functions instead (kernel/checker/flows/read_once.h).
struct OtherForms {
  std::string_view name;
  std::string_view on_groups;  // It adds a stage that runs on each partition.
  std::string_view on_stream;  // It returns a stream.
  bool reads_all_first = false;
};
// clang-format off
inline constexpr OtherForms other_forms[] = {
    {"map", "_thenMap"}, {"filter", "_thenFilter"}, {"flatMap", "_thenFlatMap"}, {"mapValues", "_thenMapValues"},
    {"_mapEntries", "_thenMapEntries"}, {"map.keys", "_thenKeys"}, {"map.pairs", "_thenPairs"},
    {"map.values", "_thenValues"}, {"summarizeBy", "_thenSummarize"}, {"_summarized", "_thenSummarize"},
    {"columnsBy", "_thenColumns"},
    {"sort", "", "_sortFlow", true}, {"sortBy", "", "_sortFlowBy", true},
    {"reverse", "", "_reverseFlow", true}, {"columns", "", "_columnsFlow", true}, {"changes", "", "_changesFlow", true},
    {"unpivot", "", "_unpivotFlow", true}, {"fillMissing", "", "_fillMissingFlow", true},
    {"dropColumns", "", "_dropColumnsFlow"}, {"renameColumns", "", "_renameColumnsFlow"},
    {"keepColumns", "", "_keepColumnsFlow"},
};
// clang-format on

constexpr OtherForms other_forms_of(std::string_view function) {
  for (const OtherForms& each : other_forms)
    if (each.name == function) return each;
  return {};
}

constexpr bool has_role(std::string_view function, Role role) {
  for (const FlowRoles& each : flow_roles)
    if (each.name == function) return (each.roles & static_cast<unsigned>(role)) != 0;
  return false;
}

// Returns whether the stage leaves the columns of its rows as they are. With `may_change`, it is enough that
// it notes their new columns at its end.
constexpr bool keeps_columns(std::string_view stage, bool may_change) {
  const bool notes_columns = has_role(stage, Role::adds_columns) || stage.starts_with("_probed") ||
                             stage == "dropColumns" || stage == "renameColumns" || stage == "_reshaped" ||
                             stage == "_renamedBy" || stage == "_keptColumns";
  return has_role(stage, Role::drops_items) || (may_change && notes_columns);
}

}  // namespace m31::code
