// ShardAsker: gets questions answered by one copy of each shard that they concern. If a copy fails, it plans the
// questions again, because the other copies may be past their moment by then.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/shared_store/replica/shards/shard_feeder.h"
#include "runtime/shared_store/shards/asks.h"

namespace m31::runtime::replication {

struct ShardCall {
  ShardId shard;
  ShardAsk ask;
  std::uint64_t stamp = 0;   // The leader has it answered at exactly this stamp, unless it is a look-up.
  bool is_optional = false;  // It fails at once if no copy can answer.
};

struct ShardAnswer {
  store::Result<std::string> bytes;
  Holder holder;
  ShardFeeder::Hold hold;  // After a look-up, the queue keeps the rows that roll it forward.
};

class ShardAsker {
 public:
  // Without a feeder, the copies answer as they are, each at its own moment.
  ShardAsker(const RootAccess& root, ShardFeeder* feeder) : root_(root), feeder_(feeder) {}

  // `done` gets an answer for each call of the last plan. It may be called at once.
  using Plan = std::function<std::vector<ShardCall>()>;
  using Done = std::function<void(std::vector<ShardAnswer>)>;
  void gather(Plan plan, Done done);

  void tick();
  void settle();

 private:
  struct Asking {
    ShardId shard;
    bool is_optional = false;
    std::unique_ptr<Loopback::Line> line;
    ShardFeeder::Hold stop;
    std::uint64_t overdue_ns = 0;
  };
  struct Gathering {
    Plan plan;
    Done done;
    std::vector<Asking> askings;
    std::vector<ShardAnswer> answers;
    std::size_t open = 0;  // While it is 0, the gathering waits for its next attempt.
    std::map<std::pair<ShardId, store::DiskId>, store::Error> failures;
    std::uint64_t gives_up_ns = UINT64_MAX;
  };
  using Place = std::list<Gathering>::iterator;

  bool is_patient(Gathering& gathering) const;
  const ShardCopy* choose(const Gathering& gathering, ShardId shard) const;
  store::Error unavailable(const Gathering& gathering, ShardId shard) const;
  void attempt(Place place);
  void ask(Place place, std::size_t number, const ShardCall& call, const ShardCopy& copy);
  void take(Place place, std::size_t number, store::Result<std::string> answer);
  void call_off(Gathering& gathering);
  void finish(Place place);
  void attempt_waiting();

  const RootAccess root_;
  ShardFeeder* const feeder_;
  std::list<Gathering> gatherings_;
  std::uint64_t reports_heard_ = 0;
};

}  // namespace m31::runtime::replication
