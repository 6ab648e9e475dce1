// What the owner of an exchange orders of a depot, and what the depot reports. Each message is about one stage.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kernel/dataflow/exchange/shuffle_schedule.h"
#include "kernel/dataflow/splits/parcels.h"

namespace m31::dataflow::depot {

using StageId = std::uint32_t;

// The position of a record is the number of its parcel, followed by so many bits for its index there.
inline constexpr unsigned index_bits = 27;
inline constexpr KeySpan all_hashes{0, std::uint64_t{1} << 32};

// What the parcels of a stage hold, and so how its lots are arranged.
struct Arrangement {
  enum class Kind : std::uint8_t {
    groups,  // These are KeyedRecords. The keys of a task are hashes.
    sorted,  // These are a count and SortRecords. A task has one key, which is its number, and KeyBounds.
    rows,    // These are SavedParts with their sizes. The keys of a task are the numbers of parcels.
    table,  // These are like groups, but a task makes a shard of them (lookups.h), and its result is the depot's route.
    keys,   // This is a table of which only the keys matter.
    counts,  // These are the bytes of counted_texts.h. A task has one key, which is its number.
    last = counts
  } kind = Kind::groups;
  // The rest is for a sort.
  bool is_descending = false, reverses_ties = false;
  bool has_text_keys = false;     // One key may be the beginning of another.
  bool is_numbered = false;       // See sort_into.
  bool has_fixed_numbers = true;  // A repeated parcel keeps its number, so equal keys can be divided among tasks.
  auto fields() { return std::tie(kind, is_descending, reverses_ties, has_text_keys, is_numbered, has_fixed_numbers); }
};

// Both are samples of a Sealed. Without the second, the task has all further keys.
struct KeyBounds {
  std::string from;
  std::optional<std::string> to;
  auto fields() { return std::tie(from, to); }
};

// Adds a parcel to a lot. Those of groups come in the order of their numbers.
struct Commit {
  Arrangement arrangement;
  LotId lot = 0;
  ParcelNumber number = 0;
  std::uint64_t ticket = 0;
  std::string_view parcel;  // If the owner has no ticket, it sends the parcel, and gets a Kept.
  auto fields() { return std::tie(arrangement, lot, number, ticket, parcel); }
};

struct Seal {
  LotId lot = 0;
  std::uint64_t task_count = 0;
  std::uint64_t bytes_per_sample = 0;
  auto fields() { return std::tie(lot, task_count, bytes_per_sample); }
};

struct Source {
  LotId lot = 0;
  vm::DepotId depot = 0;
  std::string route;  // See Sealed.
  auto fields() { return std::tie(lot, depot, route); }
};

struct Start {
  TaskId task = 0;
  KeySpan keys;
  bool is_for_owner = false;
  Arrangement arrangement;
  KeyBounds bounds;
  std::string permit;  // With this, a task writes its rows (kernel/formats/saving/parts_elsewhere.h).
  // These are only sent if they have changed since the depot's last task.
  std::optional<std::vector<Source>> sources;
  std::optional<std::string_view> job;
  auto fields() { return std::tie(task, keys, is_for_owner, arrangement, bounds, permit, sources, job); }
};

// The owner has taken a Result. A task waits while it has two that were not taken.
struct Proceed {
  TaskId task = 0;
  auto fields() { return std::tie(task); }
};

struct Cancel {
  TaskId task = 0;
  auto fields() { return std::tie(task); }
};

struct Order {
  StageId stage = 0;
  std::variant<Commit, Seal, Start, Proceed, Cancel> what;
  auto fields() { return std::tie(stage, what); }
};

struct Kept {
  std::uint64_t bytes = 0;
  auto fields() { return std::tie(bytes); }
};

struct Sealed {
  LotId lot = 0;
  std::string route;                     // This tells other depots how to reach this one.
  std::vector<std::string> samples;      // These are keys of a sort.
  std::uint64_t bytes = 0, records = 0;  // Its parcels had so many.
  auto fields() { return std::tie(lot, route, samples, bytes, records); }
};

// It covers the keys from the end of the task's last result up to `to`.
struct Result {
  TaskId task = 0;
  std::uint64_t to = 0;
  std::string bytes;  // These are findings, or records for the owner. They are empty if the reducer has died.
  std::optional<Receipt> receipt;  // The reducer has made this parcel for the next stage.
  auto fields() { return std::tie(task, to, bytes, receipt); }
};

struct Gathered {
  std::uint64_t direct_bytes = 0, relayed_bytes = 0, records = 0;
  KeySpan keys;  // It is empty if the task has stalled.
  auto fields() { return std::tie(direct_bytes, relayed_bytes, records, keys); }
};

struct Ended {
  TaskId task = 0;
  TaskEnd how = TaskEnd::finished;
  auto fields() { return std::tie(task, how); }
};

struct Report {
  StageId stage = 0;
  std::variant<Kept, Sealed, Gathered, Result, Ended> what;
  auto fields() { return std::tie(stage, what); }
};

}  // namespace m31::dataflow::depot
