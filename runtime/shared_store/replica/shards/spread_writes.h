// SpreadWrites: what the leader does with a write before it proposes it, while the store has spread spaces. It makes
// the write wait for the holders, refuses it if they are full, and fetches the evidence that it needs.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <set>

#include "runtime/shared_store/placement/shard_room.h"
#include "runtime/shared_store/replica/shards/proposer.h"
#include "runtime/shared_store/replica/shards/shard_asker.h"

namespace m31::runtime::replication {

class SpreadWrites {
 public:
  SpreadWrites(const RootAccess& root, Proposer& proposer, ShardAsker& asker)
      : root_(root), proposer_(proposer), asker_(asker) {}

  void take(Ticket ticket, Write write);
  // The root has found that the write lacks this evidence.
  void take_again(Ticket ticket, BackedWrite write, Wants wants);

  bool is_active() const { return !waiting_.empty() || tries_after_; }
  bool waits_for_holders() const { return waits_for_holders_; }
  void settle(const ShardRoom& room);

 private:
  struct Waiting {
    Ticket ticket = 0;
    BackedWrite backed;
    Wants wants;
    std::optional<std::set<std::uint32_t>> spaces;  // that it writes to. A large write is only decoded if that matters.
    std::uint64_t since_ns = 0;
    std::vector<ShardFeeder::Hold> holds;
  };

  std::optional<store::Error> lack_of_room(Waiting& waiting, const ShardRoom& room) const;
  void look_up(Waiting waiting);
  void try_first();
  void fail(const Waiting& waiting, store::Error error);

  const RootAccess root_;
  Proposer& proposer_;
  ShardAsker& asker_;
  std::list<Waiting> waiting_;
  // A trial is only valid while its shards do not change, so the other writes are held back until it is proposed.
  std::optional<Waiting> tried_;
  std::optional<std::uint64_t> tries_after_;  // a mark of the proposer
  store::Catalogue catalogue_;
  bool waits_for_holders_ = false;
};

}  // namespace m31::runtime::replication
