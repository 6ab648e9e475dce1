// Counts the moves of a session's fibrils between processors. A fibril that is on its way belongs to no processor, so a
// search that has not found a fibril only proves that it has ended if it did not move in the meantime.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace m31::runtime {

struct FibrilRecord;

// A fibril is known by two numbers: its id, and the identity of the channel that it sends to its parent on. Numbers
// share their counters, so `has_moved` may be true because of another fibril. Any thread may call these functions.
class FibrilMoves {
 public:
  static constexpr std::size_t counters = 1021;

  void note_departure(const FibrilRecord& fibril);
  void note_arrival(const FibrilRecord& fibril);

  // A search takes a mark before it asks the first processor, and calls `has_moved` after the last has answered.
  std::uint32_t mark(std::uint64_t number) const { return arrivals_[number % counters]; }
  bool has_moved(std::uint64_t number, std::uint32_t mark) const { return departures_[number % counters] != mark; }

 private:
  using Counters = std::array<std::atomic<std::uint32_t>, counters>;

  static void count(Counters& moves, const FibrilRecord& fibril);

  Counters departures_{}, arrivals_{};
};

}  // namespace m31::runtime
