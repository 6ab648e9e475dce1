// The messages of a channel on their way to a turn and back (runtime/cluster/offload/group_messages.h).
#pragma once

#include <bit>
#include <vector>

#include "kernel/data/codec.h"
#include "kernel/vm/saved_state.h"
#include "runtime/cluster/offload/group_messages.h"
#include "runtime/execution/channels/channel.h"

namespace m31::runtime {

// Describes all messages but the first `skipped`, and appends those that are references to `references`.
inline QueuedMessages queued_in(Channel& channel, std::uint32_t skipped, std::vector<vm::Slot>& references) {
  QueuedMessages queued;
  std::uint32_t seen = 0;
  channel.each_queued([&](std::uint64_t value, bool is_reference) {
    if (seen++ < skipped) return;
    if (!is_reference) return codec::write(value, queued.scalars);
    references.push_back(value ? vm::value_in(*std::bit_cast<vm::Message*>(value)) : 0);
    ++queued.references;
  });
  return queued;
}

}  // namespace m31::runtime
