// State: a replica's copy of the store, and what the entries of the log do to it. That depends on nothing but the state
// and the entry. Beside the rows of every store it has these in database `m`:
//
//   a            → an Applied, which is written in the same transaction as what it counts
//   q [client 8] → the client's last request and its answer
//   p [key]      → a Grant
//   F            → a Fence, while a restore is under way
//   I            → nothing: a new space with several partitions is spread
//
// Its functions block, and one thread at a time may call them.
#pragma once

#include <functional>
#include <memory>

#include "runtime/shared_store/replica/disk/raft_log.h"
#include "runtime/shared_store/shards/shard_updates.h"
#include "store/state_machine.h"

namespace m31::runtime::replication {

inline constexpr std::uint64_t client_lifetime_ns = 3600 * second_ns;

// Removes a bounded part of what has expired. Its answer is a bool: whether there is more.
struct Expire {
  auto fields() { return std::tie(); }
};
// Does the same, and also drops idle uploads. It needs blocks_level.
struct ExpireUploads {
  std::uint64_t dead_kept_ns = 0, idle_kept_ns = 0;  // for the uploads of removed files, and for those that are open
  auto fields() { return std::tie(dead_kept_ns, idle_kept_ns); }
};
// Only a leader makes these two, which need shards_level.
struct BackedWrite {
  Write write;
  Evidence evidence;
  unsigned attempts = 0;  // The leader counts those that have lacked evidence.
  auto fields() { return std::tie(write, evidence); }
};
struct TendShards {
  std::vector<ShardUpdate> updates;
  bool is_counted = false;  // Its answer is then the number of updates that were made.
  auto fields() { return std::tie(updates, is_counted); }
};

using Proposal = std::variant<OpenClient, Write, Grant, Expire, ExpireUploads, Fence, BackedWrite, TendShards>;
inline constexpr std::size_t proposals_max = 1 << 12;  // of one entry

// The data of an ordinary entry. The level comes first, so that every build can read it.
struct Proposals {
  std::uint32_t level = 1;
  std::uint64_t clock_ns = 0;
  std::uint32_t failures_max = 0;  // See store::Entry.
  std::vector<Proposal> proposals;
  auto fields() { return std::tie(level, clock_ns, failures_max, proposals); }
};

struct Verdict {
  Response::Status status = Response::Status::done;
  std::string body;
  std::optional<Wants> lacking{};  // If it is set, the write has changed nothing, and has to be proposed again.
};

struct EntryResult {
  std::uint64_t index = 0, term = 0, digest = 0, catalogue_version = 0;
  std::vector<Verdict> verdicts;  // one for each proposal
};

// What the rest of a replica needs to know about its state.
struct StateSummary {
  Applied applied;
  std::uint64_t catalogue_version = 0, used_bytes = 0;
  std::uint32_t failures_wanted = 0;  // by the space or the rule of fs.place that asks for most
  std::vector<Grant> grants;
  std::uint64_t reusable_bytes = 0;  // of those that are used: the free pages
  // No entry after this index concerns files. It is only 0 if there are no files or blocks.
  std::uint64_t files_index = 0;
  std::optional<Fence> fence;
  bool spreads_by_default = false;
  std::shared_ptr<const ShardMap> shards = std::make_shared<ShardMap>();
};

// Returns why a store with this fence takes no request.
std::string refusal_behind(const Fence& fence);

class State {
 public:
  State(std::shared_ptr<store::lmdb::Environment> environment, std::uint32_t level)
      : environment_(std::move(environment)), level_(level) {}

  store::Result<StateSummary> summary();

  // Applies the entries after the last applied one, up to `last` or a bounded amount, in one transaction. `decided`
  // gets the results before the commit, which is safe because applying the entries again would give the same results.
  using Decided = std::function<void(std::vector<EntryResult>)>;
  store::Result<StateSummary> apply(const RaftLog& log, std::uint64_t last, const Decided& decided);

  // Makes it the first state of a generation that has one voter. Any clients are forgotten, and the stamps go on
  // after `clock_ns`. It inherits the grants of `before`, and whether spaces are spread by default.
  store::Result<Applied> begin_generation(const BeginGeneration& order, const Seat& founder, const StateSummary& before,
                                          std::uint64_t clock_ns);

 private:
  std::vector<Verdict> apply_entry(store::Tables& tables, const LogEntry& entry, Applied& applied);
  Verdict apply_write(store::Tables& tables, const Write& write, const Evidence& evidence, const Proposals& context);
  Verdict tend_shards(store::Tables& tables, const TendShards& tending, std::uint64_t index, std::uint64_t clock_ns);
  Verdict expire(store::Tables& tables, const ExpireUploads* limits, const Proposals& context);
  store::Result<store::Outcome> apply_changes(store::Tables& tables, std::vector<store::Change> changes,
                                              const Proposals& context, const Evidence& evidence = {},
                                              std::optional<Wants>* lacking = nullptr);

  const std::shared_ptr<store::lmdb::Environment> environment_;
  const std::uint32_t level_;
  store::Catalogue catalogue_;
  store::StateMachine machine_{catalogue_};
  std::uint64_t files_index_ = 0;  // It is not stored, because any index up to the applied one will do after a restart.
  std::shared_ptr<const ShardMap> shards_;  // It is null if their rows may have changed since it was read.
  bool has_touched_files_ = false;          // in the entry that is being applied
};

}  // namespace m31::runtime::replication
