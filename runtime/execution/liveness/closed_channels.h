// Decides which channels end in place of a deadlock. `close` closes one copy of a sender, but the usual producer leaves
// another copy in the program that made the channel. Such a channel ends if one of its senders was closed, and all
// others belong to the waiting program: the root, the fibrils that wait to receive from the channel, and those that
// spawned them or wait for their results. Any other holder might still send, so it keeps the channel open. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/execution/liveness/blocked_fibrils.h"

namespace m31::runtime {

struct ChannelToEnd {
  Channel* channel = nullptr;
  std::int64_t senders = 0;  // The fibrils hold this many. If the channel counts more, it must stay open.
};

// Returns the channels to end first. The fibrils that they wake may send to the others, which are therefore left open.
std::vector<ChannelToEnd> channels_to_end(const BlockedFibrils& blocked);

}  // namespace m31::runtime
