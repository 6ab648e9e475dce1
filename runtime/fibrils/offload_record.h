// OffloadRecord: what is known of a fibril that may run on agents. While its turn is away, its VM state stays as it was
// before: that is what is inspected, what holds its channels, and what runs again when the turn is lost.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "kernel/vm/value.h"
#include "runtime/offload/dispatcher.h"

namespace m31::runtime {

struct OffloadRecord {
  // ---- of one turn
  std::optional<Reservation> slot;  // until its result is taken
  std::vector<vm::HostObject*> handles;
  std::uint64_t left_ns = 0, away_ns = 0;
  std::size_t sent_bytes = 0;
  std::optional<TurnResult> result;  // taken when the fibril runs next
  std::vector<std::function<void()>> on_return;
  bool is_killed_on_return = false;

  // ---- for placement
  std::string wish;                   // the `on:` of its spawn
  std::uint64_t busy_at_wait_ns = 0;  // FibrilRecord::busy_ns when it last waited
  std::uint64_t stays_for_ns = 0;     // it has to compute for so long since then before it leaves again
  double transfer_factor = 1;         // of its last large state: what the way took, by what was estimated
  std::uint8_t crashes = 0, extra_sleeps = 0;
  bool stays_for_good = false;
  TurnEnd last_end = TurnEnd::ran;  // It explains why the fibril stays.
};

}  // namespace m31::runtime
