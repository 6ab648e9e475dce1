// Whether the holders and the root have room for a write to a spread space. A holder cannot refuse a row, so this is
// decided before the write is proposed. It is pure.
#pragma once

#include <cstdint>
#include <optional>

#include "runtime/shared_store/placement/shard_view.h"

namespace m31::runtime::replication {

class ShardRoom {
 public:
  // `root_room_bytes` is what the leader's state could still grow by.
  ShardRoom(const ShardView& view, std::uint64_t root_room_bytes);

  // A write has to wait while the holders that work are too far behind. `pending_bytes` are on their way to the queues.
  bool must_wait(std::uint64_t size_bytes, std::uint64_t pending_bytes) const;
  // The queues should be trimmed without delay.
  bool is_pressed() const { return queued_bytes_ > backlog_bytes_max_; }
  // They take so much of the root's room that they cannot wait for a silent holder any longer.
  bool are_queues_long() const { return queued_bytes_ > root_bytes_ / 4; }
  std::optional<store::Error> refusal(const SpreadSpace& space, std::uint64_t size_bytes) const;

 private:
  std::optional<store::Error> refusal_for_queues(const SpreadSpace& space) const;

  const ShardView view_;
  std::uint64_t queued_bytes_ = 0, backlog_bytes_ = 0, backlog_bytes_max_ = 0;
  std::uint64_t root_bytes_ = 0;  // that the queues could have in all
};

}  // namespace m31::runtime::replication
