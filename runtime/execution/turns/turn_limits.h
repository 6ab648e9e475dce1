// What holds for each fibril of a turn.
#pragma once

#include "kernel/vm/fibril.h"
#include "runtime/cluster/offload/messages.h"

namespace m31::runtime {

inline constexpr std::int64_t turn_slice_fuel = 50'000;

// Returns false if the fibril's stack is already too large.
inline bool apply_limits_of(const TurnOrder& order, vm::Fibril& fibril) {
  // Nobody sees this, because the coordinator runs such a turn again, and then has the sandbox's own message.
  constexpr std::string_view over_limit = "over the limit";
  if (order.memory_bytes_max) vm::set_memory_max(fibril, order.memory_bytes_max, over_limit);
  return !order.stack_bytes_max || vm::set_stack_max(fibril, order.stack_bytes_max, over_limit);
}

}  // namespace m31::runtime
