// One turn at a worker: restores the fibril, runs it until it needs the coordinator or its checkpoint has come, and
// writes it again. A fibril that cannot be written at its checkpoint, or only at too high a price, runs on.
#pragma once

#include <functional>

#include "kernel/shipping/received_code.h"
#include "runtime/execution/turns/turn_host.h"

namespace m31::runtime {

enum class TurnRequest : std::uint8_t { none, recall, withdraw };

// `poll` is asked about every millisecond for what the coordinator has said since.
TurnResult run_turn(const TurnOrder& order, shipping::ReceivedCode& code, const std::function<TurnRequest()>& poll,
                    const TurnHost::AskNode& ask_node);

}  // namespace m31::runtime
