// What a replica's log says about itself, beside its entries.
#pragma once

#include "runtime/shared_store/replica/raft/raft.h"

namespace m31::runtime::replication {

struct LogHead {
  ReplicaId id = 0;
  GenerationId generation = 0;  // It is 0 until a leader has spoken to this replica.
  HardState hard;
  std::uint64_t base_index = 0, base_term = 0;  // of the entry before the first one
  std::uint64_t last_index = 0, last_term = 0;
  LogPosition last() const { return {last_term, last_index}; }
  auto fields() { return std::tie(id, generation, hard, base_index, base_term, last_index, last_term); }
};

// What a log whose end was lost may have acknowledged. Until it has that again, its replica does not stand for
// election, and only votes for a candidate that has it.
struct Doubt {
  LogPosition floor;          // The log has reached this position. It is zero if there is no doubt.
  bool is_unbounded = false;  // It may have gone further, which only the other voters can rule out.
  explicit operator bool() const { return is_unbounded || floor != LogPosition{}; }
  Doubt left_at(const LogHead& head) const { return {head.last() >= floor ? LogPosition{} : floor, is_unbounded}; }
  auto fields() { return std::tie(floor, is_unbounded); }
};

}  // namespace m31::runtime::replication
