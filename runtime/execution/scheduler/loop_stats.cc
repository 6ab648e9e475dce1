#include "runtime/execution/scheduler/loop_stats.h"

#include <fmt/format.h>

#include <utility>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

namespace {

double ms(std::uint64_t ns) { return static_cast<double>(ns) / 1e6; }

}  // namespace

void LoopStats::begin_iteration() {
  iteration_ = {};
  iteration_name_ = "the program";
  iteration_began_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
}

void LoopStats::begin_slices() { iteration_.before_slices_ns = time_of(CLOCK_THREAD_CPUTIME_ID) - iteration_began_ns_; }

void LoopStats::begin_slice(const core::FnInstance* function) {
  slice_name_ = function ? function->name : "the program";  // its program may be gone after the slice
  slice_began_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
}

void LoopStats::end_slice(clockid_t clock) {
  const std::uint64_t took_ns = time_of(clock) - slice_began_ns_;
  if (took_ns <= iteration_.slice_ns) return;
  iteration_.slice_ns = took_ns;
  std::swap(iteration_name_, slice_name_);
}

void LoopStats::end_iteration(clockid_t clock) {
  iteration_.took_ns = time_of(clock) - iteration_began_ns_;
  ++iterations_;
  if (iteration_.took_ns > long_iteration_ns) ++long_iterations_;
  if (iteration_.took_ns <= longest_.took_ns) return;
  longest_ = iteration_;
  longest_name_ = iteration_name_;
}

std::string LoopStats::report(unsigned processor) const {
  return fmt::format(
      "turns: processor {}: {} turns; longest {:.2f} ms, {:.2f} ms of it before any fibril, {:.2f} ms in one leg of "
      "{}; {} over {} ms",
      processor, iterations_, ms(longest_.took_ns), ms(longest_.before_slices_ns), ms(longest_.slice_ns), longest_name_,
      long_iterations_, long_iteration_ns / 1'000'000);
}

}  // namespace m31::runtime
