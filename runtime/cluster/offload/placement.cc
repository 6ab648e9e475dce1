#include "runtime/cluster/offload/placement.h"

#include <algorithm>

namespace m31::runtime {

namespace {
constexpr std::uint64_t handling_ns = 50'000;  // of the coordinator, for any turn
constexpr std::uint64_t transfer_ns_per_byte = 10;
// A turn that shares a core comes back sooner, for one may have become free elsewhere.
constexpr std::uint64_t own_core_checkpoint_ns = 500'000'000, shared_core_checkpoint_ns = 100'000'000;
}  // namespace

std::uint64_t estimate_transfer_ns(std::size_t heap_bytes) { return heap_bytes * transfer_ns_per_byte; }

std::uint64_t trip_ns_of(std::uint64_t round_trip_ns, std::size_t heap_bytes) {
  return handling_ns + round_trip_ns + estimate_transfer_ns(heap_bytes);
}

bool is_worth_moving(const TurnCost& cost) {
  return cost.is_forced || (cost.competitors > 0 && cost.computed_ns >= handling_ns + cost.transfer_ns);
}

std::optional<std::size_t> place(const TurnCost& cost, std::span<const WorkerLoad> workers) {
  const auto takes_it = [&](const WorkerLoad& worker) {
    if (worker.turns >= worker.slots) return false;
    if (cost.is_forced) return true;
    if (worker.turns >= worker.cores && cost.competitors < 2) return false;  // it would share a core there as here
    return cost.computed_ns * cost.competitors >= worker.round_trip_ns;      // here it would wait for longer
  };
  const WorkerLoad* best = nullptr;
  for (const WorkerLoad& worker : workers)
    if (takes_it(worker) && (!best || worker.turns * best->cores < best->turns * worker.cores)) best = &worker;
  if (!best || !is_worth_moving(cost)) return std::nullopt;
  return best - workers.data();
}

std::uint64_t checkpoint_after_ns(const TurnCost& cost, const WorkerLoad& worker, std::size_t open_turns) {
  return std::max({worker.turns > worker.cores ? shared_core_checkpoint_ns : own_core_checkpoint_ns,
                   time_worth_checkpoint_ns(worker.round_trip_ns + cost.transfer_ns),
                   time_worth_checkpoint_ns(open_turns * handling_ns)});
}

}  // namespace m31::runtime
