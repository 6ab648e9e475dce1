// One turn at a worker: restores the fibril, runs it until it needs the coordinator or its checkpoint has come, and
// writes it again. A fibril that cannot be written at its checkpoint, or only at too high a price, runs on. The same
// holds for a group (turn_group.h).
#pragma once

#include <functional>

#include "kernel/vm/fibril.h"
#include "runtime/execution/turns/turn_host.h"

namespace m31::runtime {

enum class TurnRequest : std::uint8_t { none, recall, withdraw };

// `poll` is asked about every millisecond for what the coordinator has said since.
TurnResult run_turn(const TurnOrder& order, vm::FindCode find_code, void* code,
                    const std::function<TurnRequest()>& poll, const TurnHost::AskNode& ask_node);

}  // namespace m31::runtime
