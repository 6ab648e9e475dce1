// LoopStats: how long the iterations of a processor's loop are, in processor time of its thread (what others take of
// the machine does not count), and what ran longest in the longest one. For --trace=turns; a processor that is not
// watched asks one pointer an iteration and one a slice.
//
//   turns: processor 0: 1234 turns; longest 4.21 ms, 1.20 ms of it before any fibril, 3.00 ms in one leg of spin; 0
//   over 5 ms
//
// Thread: the processor's; report() when nobody drives it any more.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "kernel/types/core.h"

namespace m31::runtime {

class LoopStats {
 public:
  static constexpr std::uint64_t long_iteration_ns = 5'000'000;

  void begin_iteration();
  void begin_slices();                                        // tasks, messages and timers are done
  void begin_slice(const core::FnInstance* function);         // null: the program itself
  void end_slice(clockid_t clock = CLOCK_THREAD_CPUTIME_ID);  // of the thread that ran it
  void end_iteration(clockid_t clock = CLOCK_THREAD_CPUTIME_ID);
  std::string report(unsigned processor) const;  // one line without its end

 private:
  struct Iteration {
    std::uint64_t took_ns = 0;
    std::uint64_t before_slices_ns = 0;
    std::uint64_t slice_ns = 0;  // the longest in it
  };
  std::uint64_t iteration_began_ns_ = 0, slice_began_ns_ = 0;
  Iteration iteration_, longest_;
  std::string slice_name_, iteration_name_,
      longest_name_;  // of the slice; of the longest in this iteration; of that in the longest one
  std::uint64_t iterations_ = 0, long_iterations_ = 0;
};

}  // namespace m31::runtime
