// Turns the queries that concern spread spaces into questions for their shards, and the answers into the results that a
// store with all records would give.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "runtime/shared_store/queries/queries.h"
#include "runtime/shared_store/replica/shards/shard_asker.h"

namespace m31::runtime::replication {

bool concerns_shards(const queries::Query& query, const ShardMap& map);

// The root at one moment.
struct RootMoment {
  static store::Result<std::shared_ptr<RootMoment>> open(store::lmdb::Environment& root, store::Catalogue& cached);

  store::lmdb::Transaction txn;
  store::Catalogue catalogue;
  ShardMap map;
};

// For each query of a Read, it has the encoded result, or nothing if the root alone answers the query.
using SpreadResults = std::vector<std::optional<std::string>>;

class ReadPlan {
 public:
  // It is made on the replica's thread, so that the holders cannot have been fed beyond its moment.
  ReadPlan(const RootAccess& root, const ShardView& view, store::Catalogue& cached,
           std::span<const std::optional<queries::Query>> all);

  const std::vector<ShardCall>& calls() const { return calls_; }
  // It blocks. Returns nothing if the answers have become too old to be used.
  std::optional<SpreadResults> finish(std::span<const ShardAnswer> answers);

 private:
  using Answers = std::span<const ShardAnswer>;
  using Combine = std::function<std::string(Answers)>;
  struct Gathered {
    std::size_t query = 0, first_call = 0, end_call = 0;
    Combine combine;
  };
  struct LookUps {
    std::shared_ptr<const store::KnownSpace> space;
    std::uint64_t barrier = 0;
    std::size_t call = 0;
    std::vector<std::pair<std::size_t, queries::Query>> queries;
  };

  bool add_look_up(const ShardMap& map, std::size_t number, const queries::Query& query);
  bool finish_look_ups(store::Tables& root, ShardId shard, const LookUps& look_ups, const ShardAnswer& answer);

  // Each of these adds the calls of one query, and returns what combines their answers.
  Combine plan(const queries::Query& query);
  template <class Query>
  Combine plan_for_key(const Query& query, std::uint32_t space, const data::Datum& key, const store::View* view);
  template <class Query>
  store::Result<const SpreadSpace*> ask_matching(const Query& query, const ShardAsk& ask);
  Combine plan_for(const queries::Search& query);
  Combine plan_for(const queries::Page& query);
  Combine plan_for(const queries::Count& query);
  Combine plan_for(const queries::Explain& query);
  Combine plan_for(const queries::Unindexed& query);
  Combine plan_for(const queries::WatchFrom& query);
  Combine plan_for(const queries::Changes& query);
  Combine plan_for(const queries::Labeled& query);
  Combine plan_for(const queries::DroppedValues& query);
  Combine plan_for(const queries::Shards& query);

  store::Result<const SpreadSpace*> find(std::uint32_t space, const store::View* view);
  store::Result<std::vector<std::uint64_t>> ask_for_changes(std::uint32_t space, const asks::ChangesFrom& ask);
  void call(ShardId shard, ShardAsk ask, bool is_optional = false);
  void call_all(const SpreadSpace& space, const ShardAsk& ask);

  const std::shared_ptr<store::lmdb::Environment> environment_;
  const std::uint64_t wall_ns_;
  const ShardView* view_;  // It is only valid in the constructor.
  std::shared_ptr<RootMoment> moment_;
  std::vector<ShardCall> calls_;
  std::vector<Gathered> gathered_;
  std::map<ShardId, LookUps> look_ups_;
  SpreadResults results_;
};

}  // namespace m31::runtime::replication
