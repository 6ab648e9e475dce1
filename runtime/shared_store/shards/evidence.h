// Evidence: what the leader fetches from the shards and puts into an entry, when the root cannot judge a change by
// itself. So applying an entry still depends on nothing but the entry and the root.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "runtime/shared_store/protocol/store_formats.h"
#include "runtime/shared_store/shards/shard_map.h"

namespace m31::runtime::replication {

struct WantedBase {
  ShardId shard;
  std::string branch, key;
  bool is_whole = false;  // Otherwise only its key, version, stamp and Ints matter.
  auto operator<=>(const WantedBase&) const = default;
  auto fields() { return std::tie(shard, branch, key, is_whole); }
};

// A record as some copy of its shard had it.
struct Base {
  WantedBase of;
  std::uint64_t stamp = 0;  // that the copy had reached
  std::string stored;       // It is a record, a tombstone or empty.
  auto fields() { return std::tie(of, stamp, stored); }
};

// What a change would do to one shard, as a holder has found without committing it.
struct Trial {
  ShardId shard;
  std::uint64_t stamp = 0;
  store::Result<store::Outcome> outcome;
  Growth growth;
  auto fields() { return std::tie(shard, stamp, outcome, growth); }
};

struct Evidence {
  std::vector<Base> bases;
  std::vector<Trial> trials;
  bool empty() const { return bases.empty() && trials.empty(); }
  auto fields() { return std::tie(bases, trials); }
};

struct Wants {
  std::vector<WantedBase> bases;
  std::vector<ShardId> trials;
  bool empty() const { return bases.empty() && trials.empty(); }
};

// Works out which records some batches depend on. It assumes that each batch is accepted, which can only raise the
// ceilings for those after it.
class Foresight {
 public:
  // `find` returns null for a space that is whole.
  explicit Foresight(std::function<const SpreadSpace*(std::uint32_t)> find) : find_(std::move(find)) {}

  struct Forecast {
    std::map<std::uint32_t, Growth> growth;  // It has each spread space that the batch names.
    std::map<std::string, WantedBase, std::less<>> wanted;
  };
  // REQUIRES: the commands fit their spaces.
  Forecast add(const store::Batch& batch);

 private:
  const std::function<const SpreadSpace*(std::uint32_t)> find_;
  std::map<std::uint32_t, Ceilings> ceilings_;
};

// Returns whether the outcome of such a change can depend on more than single records.
bool may_need_trial(const store::Change& change);
std::vector<ShardId> shards_to_try(const ShardMap& map, const store::Change& change);

// Returns what the changes are going to need, as far as this map shows.
Wants wants_of(const ShardMap& map, std::span<const store::Change> changes);
// Returns the batches of a change, which most kinds lack.
std::span<const store::Batch> batches_of(const store::Change& change);

}  // namespace m31::runtime::replication
