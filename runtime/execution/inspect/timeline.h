// What `timeline(f)` gathers while f runs: of the fibril that calls it, and of all that are spawned meanwhile, when they ran, waited for something, or were
// ready and waited for their turn. Spans that follow each other closely are one; a timeline that is full makes its last spans longer.
//
// Made by a fibril, handed down to those it spawns, wherever they run: locked.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

class Timeline {
 public:
  explicit Timeline(std::uint64_t now_ns) : began_ns_(now_ns) {}
  static constexpr std::size_t nowhere = SIZE_MAX;                     // a lane that there was no room for
  std::size_t add_lane(std::string_view name, bool runs, std::uint64_t now_ns);
  void runs(std::size_t lane, std::uint64_t now_ns);
  void stops(std::size_t lane, vm::RunStatus status, std::uint64_t now_ns);
  struct Row {
    std::string lane;
    double begin_s = 0, end_s = 0;                                     // since it was made
    std::string_view saying;
  };
  std::vector<Row> rows(std::uint64_t now_ns) const;                   // lane by lane, each in the order of time

 private:
  enum class State : std::uint8_t { runs, waits, ready, ended };
  struct Span {
    std::uint64_t begin_ns, end_ns;
    State state;
  };
  struct Lane {
    std::string name;
    State state;
    std::uint64_t since_ns;
    std::vector<Span> spans;
  };
  static constexpr std::size_t lanes_max = 1'000, spans_max = 20'000;
  static constexpr std::uint64_t joined_ns = 20'000;

  void go_over(std::size_t lane, State state, std::uint64_t now_ns);
  static void add(Lane& lane, Span span, bool has_room);

  const std::uint64_t began_ns_;
  mutable std::mutex mutex_;                                           // guards all that follows
  std::vector<Lane> lanes_;
  std::size_t spans_ = 0;
};

}  // namespace m31::runtime
