// TurnWatch: how long a processor's turns are, in processor time of its thread (what others take of the machine does not count), and
// what ran longest in the longest one. For --trace=turns; a processor that is not watched asks one pointer a turn and one a leg.
//
//   turns: processor 0: 1234 turns; longest 4.21 ms, 1.20 ms of it before any fibril, 3.00 ms in one leg of spin; 0 over 5 ms
//
// Thread: the processor's; report() when nobody drives it any more.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "kernel/types/core.h"

namespace m31::runtime {

class TurnWatch {
 public:
  static constexpr std::uint64_t long_turn_ns = 5'000'000;

  void begin_turn();
  void begin_legs();                                     // letters, parcels and timers are done
  void begin_leg(const core::FnInstance* function);      // null: the program itself
  void end_leg(clockid_t clock = CLOCK_THREAD_CPUTIME_ID);      // of the thread that ran it
  void end_turn(clockid_t clock = CLOCK_THREAD_CPUTIME_ID);
  std::string report(unsigned processor) const;          // one line without its end

 private:
  struct Turn {
    std::uint64_t took_ns = 0;
    std::uint64_t before_legs_ns = 0;
    std::uint64_t leg_ns = 0;                            // the longest in it
  };
  std::uint64_t turn_began_ns_ = 0, leg_began_ns_ = 0;
  Turn turn_, longest_;
  std::string leg_name_, turn_name_, longest_name_;      // of the leg; of the longest in this turn; of that in the longest turn
  std::uint64_t turns_ = 0, long_turns_ = 0;
};

}  // namespace m31::runtime
