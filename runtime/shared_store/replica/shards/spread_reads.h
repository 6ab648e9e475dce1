// SpreadReads: serves the reads that concern spread spaces. The leader's sees all shards at one moment. A replica that
// knows no leader has one too, for reads that may be stale.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "runtime/shared_store/replica/shards/query_plans.h"
#include "runtime/shared_store/replica/shards/row_views.h"

namespace m31::runtime::replication {

class SpreadReads {
 public:
  // It has to call the last argument on a thread that may block, and to run the queries for which that has no result.
  using Finish = std::function<std::optional<SpreadResults>()>;
  using Complete = std::function<void(Ticket, Read, Finish)>;
  SpreadReads(const RootAccess& root, ShardFeeder* feeder, Complete complete)
      : root_(root),
        feeder_(feeder),
        complete_(std::move(complete)),
        asker_(root, feeder),
        views_(root.host, root.tuning, root.tickets, Host::Thread::copies) {}

  bool concerns(const Read& read) const;
  // Returns false, and leaves the read alone, if it concerns no spread space.
  bool take(Ticket ticket, Read& read);

  // REQUIRES: it has a feeder.
  void begin_backup(Ticket ticket);
  void fetch_root_rows(Ticket ticket, ViewRequest request) { views_.fetch(ticket, std::move(request)); }

  ShardAsker& asker() { return asker_; }
  void tick();

 private:
  std::vector<std::optional<queries::Query>> spread_queries_of(const Read& read) const;

  const RootAccess root_;
  ShardFeeder* const feeder_;
  const Complete complete_;
  store::Catalogue catalogue_;
  ShardAsker asker_;
  RowViews views_;
};

}  // namespace m31::runtime::replication
