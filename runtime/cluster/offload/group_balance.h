// GroupBalance: whether fibrils are better off in one turn than in turns of their own. Pure.
//
// A group saves trips with its sends, receives and spawns, but only has one core. The balance is the time that it has
// lost since it last was ahead. The group is split once that exceeds the cost of a trip for each of its fibrils, so a
// wrong guess costs about as much as the split itself (the argument of ski rental).
#pragma once

#include <algorithm>
#include <cstdint>
#include <tuple>

namespace m31::runtime {

struct GroupBalance {
  std::uint64_t trip_ns = 0;  // A turn that computes nothing takes so long.
  std::uint64_t cores = 1;    // All agents together have so many.
  std::uint64_t lost_ns = 0;
  auto fields() { return std::tie(trip_ns, cores, lost_ns); }

  // On their own, the fibrils that can run would have made their trips at the same time, two for each core.
  void note_departure(std::uint64_t runnable) { lost_ns += std::min(runnable, 2 * cores) * trip_ns; }
  void note_run(std::uint64_t ns, std::uint64_t runnable, std::uint64_t calls) {
    lost_ns += ns * (std::max<std::uint64_t>(std::min(runnable, cores), 1) - 1);
    lost_ns -= std::min(lost_ns, calls * trip_ns / calls_per_trip);
  }
  bool is_overdrawn(std::uint64_t fibrils) const { return lost_ns > (fibrils + patience_trips) * trip_ns; }

  // The shell makes about two calls between turns, and half of a trip overlaps with the work of a core's other slot.
  static constexpr std::uint64_t calls_per_trip = 4;
  // A group needs a few turns to collect its members.
  static constexpr std::uint64_t patience_trips = 6;
};

}  // namespace m31::runtime
