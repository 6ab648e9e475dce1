// Spreader: what one request does to the spread spaces of the root. It foresees every refusal that a shard could give,
// and queues what it accepts, so that a holder never has to refuse a row.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "runtime/shared_store/shards/evidence.h"
#include "store/spreading.h"

namespace m31::runtime::replication {

class Spreader final : public store::Spreading {
 public:
  // `is_alone` says whether the request has only one change, as one that needs a trial must.
  Spreader(const Evidence& evidence, bool is_alone);

  // If the evidence was missing or too old, the request has failed, and this is all that it needs.
  std::optional<Wants>& lacking() { return lacking_; }
  bool has_written() const { return has_written_; }

 private:
  store::Result<void> foresee(store::Tables& tables, const store::Catalogue& catalogue,
                              std::span<const store::Batch> batches, std::span<const store::Verdict> verdicts) override;
  store::Result<std::optional<store::Record>> take(store::Tables& tables, const Part& part) override;
  store::Result<store::Outcome> judge(store::Tables& tables, const store::Catalogue& catalogue,
                                      const store::Change& change) override;
  void follow(store::Tables& tables, const store::Catalogue& catalogue, const store::Change& change,
              std::uint64_t stamp) override;

  std::unexpected<store::Error> lack(Wants wants);
  store::Result<std::optional<store::Record>> check(store::Tables& tables, const Part& part);
  store::Result<store::Outcome> judge_by_trials(store::Tables& tables, const ShardMap& map,
                                                const store::Change& change);
  void follow_trials(store::Tables& tables, const store::Catalogue& catalogue);

  const Evidence& evidence_;
  const bool is_alone_;
  std::map<WantedBase, const Base*> bases_;
  std::map<std::uint32_t, SpreadSpace> spaces_;  // as they were before the batches
  std::vector<Foresight::Forecast> forecasts_;
  std::vector<const Trial*> used_trials_;
  bool adds_space_ = false;
  std::optional<std::uint32_t> dropped_;
  std::optional<Wants> lacking_;
  bool has_written_ = false;
};

// Marks a space as spread, and gives its shards these rows, each followed by a seed.
void begin_spread_space(store::Tables& tables, const store::KnownSpace& space, const SpreadRow& row,
                        std::vector<ShardRow> shards, std::uint64_t stamp);

}  // namespace m31::runtime::replication
