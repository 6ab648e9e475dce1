// Runs the real ShuffleSchedule for a grouping whose result is sorted and saved, with simulated depots.
#pragma once

#include <cstdint>

namespace m31::sim {

struct ExchangeSetting {
  std::uint64_t nodes = 0, gigabytes = 0;
  std::uint64_t deaths = 0;  // So many nodes die in each stage.
  std::uint64_t seed = 0;
};

// Prints how long it takes, and how much work is repeated. Throws a Violation if a task starts without all of its
// records, work is repeated that was not lost, a part is not written exactly once, or the exchange does not end.
void simulate_exchange(const ExchangeSetting& setting);

}  // namespace m31::sim
