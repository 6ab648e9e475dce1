// The aggregates that a grouping can compute without keeping its rows. docs/internals/hacking.md shows how to add one.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace m31::types {

// This is how a function of the program is applied to the values of a group.
enum class GroupStage : std::uint8_t {
  map,            // An error is raised when the group is read.
  map_backwards,  // `topBy` calls its function on the last row first, so the last error counts.
  map_at_once,    // An error ends the flow.
  filter,
};

// The steps of an aggregate are M31 code. In it, {s} is the state for all groups, `at` is the number of a group, {x} is
// the input, {item} is the item that {x} was computed from, and {f} is the count. {like} and {likeItem} are empty lists
// of their types. `more.{s}` is a state for later rows, whose group `i` has the number `places[i]` here.
struct Aggregate {
  std::string_view names;    // It computes `g.name()` for each of these, which are separated by spaces.
  std::string_view name_by;  // It also computes `g.nameBy(f)`, where `f` is applied as `stage`.
  std::string_view label;    // `explain` reports this.
  std::string_view start, add;
  std::string_view can_merge;  // If this returns False, the owner reads the split again.
  std::string_view merge;
  // These make columns for partitions, and add such columns. By default, the state is a column, and `merge` adds it.
  std::string_view moved, absorb;
  std::string_view read;
  std::string_view weight;  // The state counts for so many keys when the size of a table is judged.
  GroupStage stage = GroupStage::map;
  bool is_applied_again = false;  // `read` returns a short list, and the program's call is applied to that.
  bool takes_count = false, returns_list = false;
  bool needs_one_group = false;  // It keeps a table by key, so only `summarize` can use it.

  bool has_name(std::string_view name) const;
};

std::span<const Aggregate> all_aggregates();
const Aggregate& aggregate_named(std::string_view name);  // REQUIRES: there is one.

}  // namespace m31::types
