// What a coordinator and a worker say about turns; an agent says the same to its turn processes. Their bytes are those
// of kernel/data/codec.h.
//
// A turn is a transaction: a state in, a state and effects out. Nobody sees anything of it before the coordinator takes
// its result, so it may be run twice, or half.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "runtime/cluster/offload/group_messages.h"
#include "runtime/cluster/offload/worker_calls.h"
#include "runtime/isolation/recording/profile.h"
#include "runtime/isolation/recording/trace_event.h"

namespace m31::runtime {

using TurnId = std::uint64_t;  // never 0, never used twice by a coordinator
using SessionId = std::uint64_t;

inline constexpr std::size_t state_bytes_max = std::size_t{256} << 20, turn_message_bytes_max = std::size_t{320} << 20;

inline constexpr std::size_t movable_heap_bytes_max = 2 * state_bytes_max;  // with its garbage

// ---- from the coordinator

struct AddCode {  // The first one of a session is empty, and announces that turns may follow.
  SessionId session = 0;
  std::string bundle;  // See kernel/shipping/piece.h.
  auto fields() { return std::tie(session, bundle); }
};

struct ForgetSession {
  SessionId session = 0;
  auto fields() { return std::tie(session); }
};

struct RemoteHandle {  // all that a program can tell of a handle without a host call
  std::uint8_t role = 0;
  std::uint64_t identity = 0;
  std::vector<std::string> labels{};  // of a secret
  auto fields() { return std::tie(role, identity, labels); }
};

// Which calls of drivers the turn's own node may make (turn_call.h).
struct NodeCalls {
  bool parses = false, reads_store = false, reads_stale = false, fetches = false;
  bool is_beside_shell = false;  // Then a loopback address means the same on both.
  auto fields() { return std::tie(parses, reads_store, reads_stale, fetches, is_beside_shell); }
};

struct TurnOrder {
  TurnId id = 0;
  SessionId session = 0;
  std::string state;
  std::vector<RemoteHandle> handles;
  bool has_parent = false;  // then the first two handles are PARENT's sender and receiver
  WorkerCalls calls = WorkerCalls::none;
  std::uint64_t checkpoint_ns = 0;  // it comes back after so long if it can; 0: after one slice
  std::uint64_t time_ns_max = 0, memory_bytes_max = 0, stack_bytes_max = 0;  // of its sandbox; 0: none
  bool may_grow = false;                   // beyond what can come back, in the hope that it shrinks again
  std::uint64_t now_ns = 0, ticks_ns = 0;  // the coordinator's clocks
  bool is_profiled = false;
  NodeCalls node_calls{};
  bool has_distant_streams = false;   // See kernel/vm/distant_streams.h.
  std::optional<GroupOrder> group{};  // Without it, the turn ends at each call on a channel.
  bool keeps_variables = false;       // See kernel/vm/failed_variables.h.
  std::size_t state_bytes() const { return state.size() + (group ? group->state_bytes() : 0); }
  auto fields() {
    return std::tie(id, session, state, handles, has_parent, calls, checkpoint_ns, time_ns_max, memory_bytes_max,
                    stack_bytes_max, may_grow, now_ns, ticks_ns, is_profiled, node_calls, has_distant_streams, group,
                    keeps_variables);
  }
};

struct RecallTurn {  // its checkpoint is now
  TurnId id = 0;
  auto fields() { return std::tie(id); }
};

struct WithdrawTurn {  // nobody wants its result
  TurnId id = 0;
  auto fields() { return std::tie(id); }
};

// The worker answers with an Echo and a MachineReport. A probe of the bandwidth has padding.
struct AskReport {
  std::uint64_t asked_ns = 0;
  std::string padding;
  auto fields() { return std::tie(asked_ns, padding); }
};

// ---- from the worker

struct Echo {
  std::uint64_t asked_ns = 0;
  std::uint64_t bytes_per_s =
      0;  // The worker has received a large message at this rate since its last echo, or it is 0.
  auto fields() { return std::tie(asked_ns, bytes_per_s); }
};

struct MachineReport {  // It is also the first message on a link.
  std::string facts;    // See runtime/base/machine/facts.h.
  auto fields() { return std::tie(facts); }
};

struct OfferSlots {
  std::uint16_t cores = 0, slots = 0;  // slots: how many turns it takes from this coordinator at a time
  auto fields() { return std::tie(cores, slots); }
};

struct TurnTerms {                 // It comes before the first OfferSlots, and only from an agent of the same build.
  bool is_dedicated = false;       // It only takes turns that ask for its name or one of its labels.
  std::uint64_t memory_bytes = 0;  // One turn may use so much.
  auto fields() { return std::tie(is_dedicated, memory_bytes); }
};

// All but the first leave the fibril as it was before the turn.
enum class TurnEnd : std::uint8_t {
  ran,           // to a host call, its checkpoint or its end
  holds_stream,  // at a host call
  too_large,     // for the worker's memory, for its sandbox, or for the way back
  out_of_time,   // of its sandbox
  unreadable,    // its state or its code
  crashed,       // its process
  lost,          // with its worker, or withdrawn
  last = lost
};
std::string_view describe(TurnEnd end);

// These are the files and URLs that a turn has read on its own node, at one place in the program.
struct TurnReads {
  struct Frame {
    std::string code;
    std::uint32_t pc = 0, inlined = 0;  // The second counts the functions at that instruction, from the innermost.
    auto fields() { return std::tie(code, pc, inlined); }
    bool operator==(const Frame&) const = default;
  };
  struct Read {
    std::string name, hash;  // A URL has no hash.
    auto fields() { return std::tie(name, hash); }
  };
  std::vector<Frame> frames;
  std::vector<Read> reads{};
  bool has_more = false;
  auto fields() { return std::tie(frames, reads, has_more); }
};

struct TurnResult {
  TurnId id = 0;
  TurnEnd end = TurnEnd::lost;
  std::string state;
  std::vector<std::uint32_t> handles;  // indices into those of the order
  std::string writes;                  // WriteBuffer::encode; empty: none
  std::uint32_t first_write_line = 0;
  std::vector<std::string> warnings;
  std::uint64_t busy_ns = 0, elapsed_ns = 0;  // while it ran: of a processor, by the clock
  std::uint64_t last_ticks_ns = 0;            // the latest time that it read
  std::vector<TraceEvent> trace_events;
  std::vector<ProfileRow> profile;
  bool may_call_again = false;  // It has only stopped at its call for a checkpoint, and a further turn can make that.
  // It is only set if the turn has used its group. If the turn ran, it replaces `state` and `writes`.
  std::optional<GroupResult> group{};
  std::vector<TurnReads> reads{};
  std::size_t state_bytes() const { return state.size() + (group ? group->state_bytes() : 0); }
  auto fields() {
    return std::tie(id, end, state, handles, writes, first_write_line, warnings, busy_ns, elapsed_ns, last_ticks_ns,
                    trace_events, profile, may_call_again, group, reads);
  }
};

using ToWorker = std::variant<AddCode, ForgetSession, TurnOrder, RecallTurn, WithdrawTurn, AskReport>;
using FromWorker = std::variant<OfferSlots, TurnResult, Echo, MachineReport, TurnTerms>;

std::string encode(const ToWorker& message);
std::string encode(const FromWorker& message);
std::optional<ToWorker> decode_to_worker(std::string_view bytes);
std::optional<FromWorker> decode_from_worker(std::string_view bytes);
std::optional<TurnResult> decode_result(std::string_view bytes);  // nothing for another message, too

}  // namespace m31::runtime
