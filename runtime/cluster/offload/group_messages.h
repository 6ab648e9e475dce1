// The parts of an order and of a result (messages.h) that describe a group (runtime/execution/groups/README.md).
//
// All states of a message share its list of handles. In a result, an index beyond the handles of the order names an
// end of one of the result's channels: the sender of the first, then its receiver, and so on.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/cluster/offload/group_balance.h"
#include "runtime/cluster/offload/worker_calls.h"

namespace m31::runtime {

inline constexpr std::size_t group_fibrils_max = 4096, group_channels_max = std::size_t{1} << 18;
inline constexpr std::uint32_t made_channels_max = 1U << 31;  // One turn numbers no more.
// The ids of channels that turns make lie at random places above this, where no processor counts.
inline constexpr std::uint64_t turn_channel_ids = std::uint64_t{1} << 62;

// The references of all channels are one list, in the order of the channels (vm::serialise_values_to_migrate).
struct QueuedMessages {
  std::string scalars;
  std::uint32_t references = 0;
  auto fields() { return std::tie(scalars, references); }
};

template <class Group>
std::size_t state_bytes_of_group(const Group& group) {
  std::size_t bytes = group.messages.size();
  for (const auto& fibril : group.fibrils) bytes += fibril.state.size();
  for (const auto& channel : group.channels) bytes += sizeof channel + channel.queued.scalars.size();
  return bytes;
}

// ---- from the coordinator

struct CarriedFibril {
  std::string state;     // The first fibril has that of the order instead.
  std::string function;  // This identity gives the type of its result.
  std::uint64_t id = 0;
  std::uint32_t spawned = 0;
  std::uint32_t parent_sender = 0;  // It is an index into the handles, where PARENT's receiver is the next.
  WorkerCalls calls = WorkerCalls::none;
  bool has_parent = false;
  bool has_writes = false;  // The coordinator has to flush them before the fibril sends, closes or spawns.
  bool may_create = false;  // It may make channels and, if the group may, spawn.
  auto fields() {
    return std::tie(state, function, id, spawned, parent_sender, calls, has_parent, has_writes, may_create);
  }
};

struct LentChannel {
  std::uint64_t id = 0;
  std::uint32_t capacity = 0;
  bool carries_references = false;
  bool has_other_senders = false, has_other_receivers = false;
  QueuedMessages queued;
  auto fields() { return std::tie(id, capacity, carries_references, has_other_senders, has_other_receivers, queued); }
};

struct GroupOrder {
  std::vector<CarriedFibril> fibrils;  // Those that wait at a channel are in the order of its line.
  std::vector<LentChannel> channels;
  std::string messages;
  std::uint32_t closed_sender = 0;     // It is an index into the handles.
  std::uint64_t first_channel_id = 0;  // A new channel adds its number to this.
  bool may_spawn = false;
  std::uint64_t fibrils_left = 0, channels_left = 0, messages_left = 0;  // The limits allow so many more.
  GroupBalance balance;
  std::size_t state_bytes() const { return state_bytes_of_group(*this); }
  auto fields() {
    return std::tie(fibrils, channels, messages, closed_sender, first_channel_id, may_spawn, fibrils_left,
                    channels_left, messages_left, balance);
  }
};

// ---- from the worker

struct CreatingCall {  // a spawn, or a call of `chan`
  std::string function;
  std::uint32_t site = 0;
  auto fields() { return std::tie(function, site); }
};

struct ReturnedFibril {
  enum class Standing : std::uint8_t {
    waits,        // It waits at channels of the group.
    needs_shell,  // It stands at a call that the coordinator has to make, or it has ended.
    needs_node,   // It stands at a call that a turn of its own can make (turn_call.h).
    runnable,
    last = runnable
  } standing = Standing::runnable;
  std::uint32_t founder = 0;  // It is this fibril of the order, or descends from it.
  bool is_new = false;
  std::uint64_t id = 0, parent = 0;  // Only a new fibril has these and its two channels.
  std::uint32_t input = 0, output = 0;
  std::uint32_t spawned = 0, first_write_line = 0;
  std::uint64_t busy_ns = 0;
  std::string state, writes;
  auto fields() {
    return std::tie(standing, founder, is_new, id, parent, input, output, spawned, first_write_line, busy_ns, state,
                    writes);
  }
};

struct ReturnedChannel {
  std::uint32_t call = 0, number = 0,
                capacity = 0;  // Only a new channel has these. Its number is greater than the last.
  bool is_output = false;      // A spawn has made it, and it leads from the child to the parent.
  bool has_closed_sender = false, is_excused = false;
  std::uint32_t received = 0;
  std::uint32_t kept = 0;  // So many of the messages of the order are still queued, and `queued` follows them.
  QueuedMessages queued;
  auto fields() {
    return std::tie(call, number, capacity, is_output, has_closed_sender, is_excused, received, kept, queued);
  }
};

struct GroupResult {
  // They are in the order in which they should go on. A fibril of the order that is missing has ended, and its result
  // is among the messages.
  std::vector<ReturnedFibril> fibrils;
  std::vector<ReturnedChannel> channels;  // The lent ones come first, as in the order.
  std::vector<CreatingCall> calls;
  std::string messages;
  std::uint64_t sends = 0, saved_trips = 0, lost_ns = 0;
  std::uint64_t ticks_ns = 0;  // The timeouts of waiting fibrils count from this time on the coordinator's clock.
  std::size_t state_bytes() const { return state_bytes_of_group(*this); }
  auto fields() { return std::tie(fibrils, channels, calls, messages, sends, saved_trips, lost_ns, ticks_ns); }
};

}  // namespace m31::runtime
