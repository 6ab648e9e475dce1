#include "runtime/scheduler/loop_stats.h"

#include <fmt/format.h>

#include <utility>

#include "runtime/concurrency/event_count.h"

namespace m31::runtime {

namespace {

double ms(std::uint64_t ns) { return static_cast<double>(ns) / 1e6; }

}  // namespace

void TurnWatch::begin_turn() {
  turn_ = {};
  turn_name_ = "the program";
  turn_began_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
}

void TurnWatch::begin_legs() { turn_.before_legs_ns = time_of(CLOCK_THREAD_CPUTIME_ID) - turn_began_ns_; }

void TurnWatch::begin_leg(const core::FnInstance* function) {
  leg_name_ = function ? function->name : "the program";   // its program may be gone after the leg
  leg_began_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
}

void TurnWatch::end_leg(clockid_t clock) {
  const std::uint64_t took_ns = time_of(clock) - leg_began_ns_;
  if (took_ns <= turn_.leg_ns) return;
  turn_.leg_ns = took_ns;
  std::swap(turn_name_, leg_name_);
}

void TurnWatch::end_turn(clockid_t clock) {
  turn_.took_ns = time_of(clock) - turn_began_ns_;
  ++turns_;
  if (turn_.took_ns > long_turn_ns) ++long_turns_;
  if (turn_.took_ns <= longest_.took_ns) return;
  longest_ = turn_;
  longest_name_ = turn_name_;
}

std::string TurnWatch::report(unsigned processor) const {
  return fmt::format("turns: processor {}: {} turns; longest {:.2f} ms, {:.2f} ms of it before any fibril, {:.2f} ms in one leg of {}; {} over {} ms", processor,
                     turns_, ms(longest_.took_ns), ms(longest_.before_legs_ns), ms(longest_.leg_ns),
                     longest_name_, long_turns_, long_turn_ns / 1'000'000);
}

}  // namespace m31::runtime
