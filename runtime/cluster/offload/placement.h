// Placement: whether a turn is worth sending, to whom, and for how long. Pure.
//
// How long a fibril will go on computing is taken to be how long it has. It leaves once that pays for moving it, so a
// wrong guess at most doubles the time of a turn (the argument of ski rental).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace m31::runtime {

struct TurnCost {
  std::uint64_t computed_ns = 0;  // since the fibril last waited
  std::uint64_t transfer_ns = 0;  // to write, send and read its state, there and back
  std::size_t competitors = 0;    // other fibrils that can run on its processor
  bool is_forced = false;         // it goes whatever that costs
};

struct WorkerLoad {
  unsigned cores = 0, slots = 0, turns = 0;
  std::uint64_t round_trip_ns = 0;
};

std::uint64_t estimate_transfer_ns(std::size_t heap_bytes);
// Returns how long a turn takes that computes nothing.
std::uint64_t trip_ns_of(std::uint64_t round_trip_ns, std::size_t heap_bytes);
// A checkpoint takes at most a twentieth of the time.
inline std::uint64_t time_worth_checkpoint_ns(std::uint64_t journey_ns) { return 20 * journey_ns; }

bool is_worth_moving(const TurnCost& cost);  // were the network free
// The index of the least loaded worker that it is worth sending to.
std::optional<std::size_t> place(const TurnCost& cost, std::span<const WorkerLoad> workers);
// `worker` and `open_turns` count this one.
std::uint64_t checkpoint_after_ns(const TurnCost& cost, const WorkerLoad& worker, std::size_t open_turns);

}  // namespace m31::runtime
