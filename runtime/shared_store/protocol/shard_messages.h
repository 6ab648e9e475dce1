// The questions of protocol.h that concern shards, and their answers.
// ../shards/README.md explains the terms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/shared_store/protocol/ids.h"

namespace m31::runtime::replication {

struct ShardId {
  std::uint32_t space = 0, number = 0;
  auto operator<=>(const ShardId&) const = default;
  auto fields() { return std::tie(space, number); }
};

// The end of a row of a shard's queue. It is zero before the first row.
struct QueuePosition {
  std::uint64_t stamp = 0;
  std::uint64_t bytes = 0;     // of all rows so far
  std::uint64_t checksum = 0;  // of this row, which contains the position before it
  bool operator==(const QueuePosition&) const = default;
  auto fields() { return std::tie(stamp, bytes, checksum); }
};

// The name of a copy is the index of the entry that has listed it. So a copy that is made again is another one.
inline constexpr std::uint64_t first_copy_name = 1;  // of those with which a generation begins

struct ShardCopy {
  Holder holder;
  std::uint64_t name = 0;
  bool is_held = false;  // Otherwise it is arriving.
  bool operator==(const ShardCopy&) const = default;
  auto fields() { return std::tie(holder, name, is_held); }
};

// What the root knows about a shard. This is a stored format.
struct ShardRow {
  QueuePosition last, trimmed;  // The queue has the rows after `trimmed`.
  std::uint64_t barrier = 0;    // A record that was read before this stamp cannot be rolled forward.
  std::uint64_t revision = 0;   // the index of the last entry that has changed the copies
  std::vector<ShardCopy> copies;
  // After a recovery, the copies are still those of these generations, and the shard cannot be used.
  std::vector<GenerationId> former_generations;

  bool is_recovering() const { return !former_generations.empty(); }
  std::uint64_t queued_bytes() const { return last.bytes - trimmed.bytes; }
  auto fields() { return std::tie(last, trimmed, barrier, revision, copies, former_generations); }
};

// What a holder says about one of its copies.
struct CopyReport {
  enum class Health : std::uint8_t {
    absent,   // It has not arrived, or has vanished.
    opening,  // Nothing is known yet.
    sound,
    full,     // The disk takes no write at the moment.
    damaged,  // Some record cannot be read.
    stopped,  // It cannot be opened, or has failed to apply a row.
    last = stopped
  };
  ShardId shard;
  std::uint64_t name = 0;
  Health health = Health::absent;
  QueuePosition synced, received;
  std::uint64_t digest = 0, records = 0, used_bytes = 0, reusable_bytes = 0;
  bool has_index = false;

  bool is_readable() const { return health == Health::sound || health == Health::full || health == Health::damaged; }
  auto fields() {
    return std::tie(shard, name, health, synced, received, digest, records, used_bytes, reusable_bytes, has_index);
  }
};

// The rows of a whole store are read page by page, and database by database.
struct RowCursor {
  std::uint32_t step = 0;
  std::string key;
  auto fields() { return std::tie(step, key); }
};
struct RowPage {
  std::uint32_t database = 0;
  std::string rows;  // Each is a key and a value, with their sizes.
  std::optional<RowCursor> next;
  auto fields() { return std::tie(database, rows, next); }
};

// ---- The holder that one of these names serves it. Each comment says what the answer is.

struct CopyOrder {
  ShardId shard;
  std::uint64_t name = 0;
  bool is_held = false, wants_index = false;
  bool begins_empty = false;  // The queue still has all rows.
  std::vector<ShardCopy> sources;
  std::vector<GenerationId> former_generations;  // The holder takes over its copy from the last one that has it.
  auto fields() { return std::tie(shard, name, is_held, wants_index, begins_empty, sources, former_generations); }
};
struct Feed {
  ShardId shard;
  std::vector<std::string> rows;
  auto fields() { return std::tie(shard, rows); }
};
// The leader lists all copies that the holder had at the entry `index`, and sends the rows that they lack.
struct VisitHolder {  // a CopyReport for each copy that is ordered, or that the holder has
  Holder holder;
  GenerationId generation = 0;
  std::uint64_t index = 0;
  bool is_urgent = false;  // Writers wait, so the rows are applied at once.
  std::vector<CopyOrder> orders;
  std::vector<Feed> feeds;
  auto fields() { return std::tie(holder, generation, index, is_urgent, orders, feeds); }
};

// It waits until the copy has reached the stamp. If it `is_exact`, it fails as `stale` when the copy has gone further.
struct AskShard {  // See ../shards/asks.h.
  Holder holder;
  GenerationId generation = 0;
  ShardId shard;
  std::uint64_t name = 0, stamp = 0;
  bool is_exact = false;
  std::string ask;
  auto fields() { return std::tie(holder, generation, shard, name, stamp, is_exact, ask); }
};

// A view shows a store as it was at one moment. It ends soon after its last page, or after a minute without requests.
struct ViewRequest {
  std::uint64_t view = 0;
  std::optional<RowCursor> from;  // Without it, the view is only kept open.
  auto fields() { return std::tie(view, from); }
};
struct FetchRows {  // a RowPage
  Holder holder;
  ViewRequest request;
  auto fields() { return std::tie(holder, request); }
};

// A restore sends the copies of a generation that has not begun yet. The pages are numbered from 0.
struct PutRows {  // nothing
  Holder holder;
  GenerationId generation = 0;
  ShardId shard;
  std::uint64_t number = 0;
  RowPage page;
  auto fields() { return std::tie(holder, generation, shard, number, page); }
};

// ---- The leader serves these.

// Opens views of the root and of all shards at one moment.
struct BeginBackup {  // a BackupViews
  auto fields() { return std::tie(); }
};
struct BackupViews {
  struct Part {
    ShardId shard;
    Holder holder;
    std::uint64_t view = 0, size_bytes = 0;
    auto fields() { return std::tie(shard, holder, view, size_bytes); }
  };
  std::uint64_t root_view = 0, root_bytes = 0;
  std::vector<Part> parts;
  auto fields() { return std::tie(root_view, root_bytes, parts); }
};
struct FetchRootRows {  // a RowPage
  ViewRequest request;
  auto fields() { return std::tie(request); }
};

// Empties those shards of a space of which no member that answers has a copy.
struct AbandonShards {  // their number
  std::string space;
  auto fields() { return std::tie(space); }
};

// ---- The replica that receives this serves it.

struct DescribeShards {  // a ShardsReport
  auto fields() { return std::tie(); }
};
struct ShardConcern {
  enum class Kind : std::uint8_t {
    arriving,
    unavailable,      // No member that answers has a copy.
    waiting,          // A copy is on a silent member, which may still come back.
    without_room,     // It lacks a copy, or one cannot take writes.
    without_members,  // It asks for more copies than there are members.
    differing,        // Its copies disagree, and none has a majority.
    last = differing
  };
  ShardId shard;
  Kind kind{};
  auto fields() { return std::tie(shard, kind); }
};
struct ShardsReport {
  struct Kept {
    GenerationId generation = 0;
    CopyReport copy;
    auto fields() { return std::tie(generation, copy); }
  };
  struct Space {
    std::uint32_t id = 0;
    std::string name;
    std::vector<ShardRow> shards;
    auto fields() { return std::tie(id, name, shards); }
  };
  std::vector<Kept> kept;
  std::vector<Space> spaces;           // as its state has them
  std::vector<ShardConcern> concerns;  // Only a leader knows them.
  auto fields() { return std::tie(kept, spaces, concerns); }
};

}  // namespace m31::runtime::replication
