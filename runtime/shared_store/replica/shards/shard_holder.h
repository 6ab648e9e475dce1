// ShardHolder: this member as a holder of shards. It makes its copies agree with the leader's orders, and passes rows
// and questions on to them. It needs no state, so it works on members without a replica, and while that is closed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/shared_store/replica/shards/held_shard.h"
#include "runtime/shared_store/replica/shards/shard_arrival.h"

namespace m31::runtime::replication {

class ShardHolder {
 public:
  // If it `is_suspect`, earlier processes have crashed, perhaps on one of the copies.
  ShardHolder(Host& host, const Tuning& tuning, const std::string& directory, store::DiskId disk, Tickets& tickets,
              Loopback& loopback, bool is_suspect);

  static bool serves(const Question& question);
  void serve(Ticket ticket, Question question);
  void tick(const Report* leader, const HeldShard::Room& room);

  // It only counts the present generation. The others are deleted when the disk needs their room.
  std::uint64_t used_bytes() const;
  std::vector<ShardsReport::Kept> kept() const;

 private:
  using Key = std::pair<GenerationId, ShardId>;

  void visit(Ticket ticket, VisitHolder visit);
  void drop_unlisted(const VisitHolder& visit);
  void take_over(GenerationId generation, const CopyOrder& order);
  void acquire(GenerationId generation, const CopyOrder& order);
  CopyReport report_on(GenerationId generation, const CopyOrder& order) const;
  void put_rows(Ticket ticket, PutRows put);
  ShardArrival& begin_arrival(const ShardFolder::Place& place);
  void end_arrival(Key key);
  void hold(const ShardFolder::Place& place, bool is_suspect = false, std::string former_path = {});
  bool drop(Key key);
  void drop_former(const Report& leader, bool needs_room);

  Host& host_;
  const Tuning& tuning_;
  Tickets& tickets_;
  Loopback& loopback_;
  const ShardFolder folder_;
  RowViews views_;
  std::map<Key, std::unique_ptr<HeldShard>> copies_;
  std::map<Key, std::unique_ptr<ShardArrival>> arrivals_;
  GenerationId present_ = 0;
  GenerationId settled_ = 0;  // Its leader has visited, and wants no more copies of former generations.
  std::uint64_t reviews_former_ns_ = 0;
};

}  // namespace m31::runtime::replication
