// OffloadRecord: what is known of a fibril that may run on agents. While its turn is away, its VM state stays as it was
// before: that is what is inspected, what holds its channels, and what runs again when the turn is lost.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "kernel/vm/value.h"
#include "runtime/cluster/offload/node_choice.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/loop_trips.h"
#include "runtime/execution/fibrils/migration.h"

namespace m31::runtime {

class GroupTurn;
struct Circle;

struct OffloadRecord {
  // ---- of one turn
  std::optional<Reservation> slot;  // until its result is taken
  std::vector<vm::HostObject*> handles;
  std::uint64_t left_ns = 0, away_ns = 0;
  std::size_t sent_bytes = 0;
  std::optional<TurnResult> result;  // taken when the fibril runs next
  std::vector<std::function<void()>> on_return;
  bool is_killed_on_return = false, has_left_streams = false, has_returned_for_call = false;
  std::shared_ptr<GroupTurn> group;  // Each of its members has the slot, but only the leader gets the result.

  // ---- for groups (runtime/execution/groups/circles.h)
  std::shared_ptr<Circle> circle;
  bool is_chatty = false;
  bool calls_in_group = false;  // Its last turn has left a call on channels to the next one.

  // ---- for placement
  Steering wishes;                         // It has the anchor and the wishes, and no slice or plan.
  std::uint64_t deadline_ns = UINT64_MAX;  // The earliest gets a slot first.
  std::unique_ptr<Migration> migration;
  LoopTrips loop_trips;
  std::optional<bool> is_harmless;    // This is as it was last seen. It is checked again for each untrusted turn.
  std::uint64_t busy_at_wait_ns = 0;  // FibrilRecord::busy_ns when it last waited
  std::uint64_t stays_for_ns = 0;     // it has to compute for so long since then before it leaves again
  double transfer_factor = 1;         // of its last large state: what the way took, by what was estimated
  std::uint8_t crashes = 0, extra_sleeps = 0;
  bool stays_for_good = false;
  TurnEnd last_end = TurnEnd::ran;  // It explains why the fibril stays.
};

inline OffloadRecord* offload_if_any(const FibrilRecord& fibril) {
  return fibril.extra_ ? fibril.extra_->offload.get() : nullptr;
}

inline OffloadRecord& offload_of(FibrilRecord& fibril) {
  if (!fibril.extra().offload) fibril.extra_->offload = std::make_unique<OffloadRecord>();
  return *fibril.extra_->offload;
}

}  // namespace m31::runtime
