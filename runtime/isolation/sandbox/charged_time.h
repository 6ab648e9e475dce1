// ChargedTime: charges the processor time of this thread to a sandbox, for as long as it lives.
#pragma once

#include <cstdint>
#include <ctime>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

class ChargedTime {
 public:
  // `sandbox` may be null.
  explicit ChargedTime(Sandbox* sandbox)
      : sandbox_(sandbox), began_ns_(sandbox ? time_of(CLOCK_THREAD_CPUTIME_ID) : 0) {}
  ~ChargedTime() {
    if (sandbox_)
      sandbox_->charge(Resource::time, static_cast<std::int64_t>(time_of(CLOCK_THREAD_CPUTIME_ID) - began_ns_));
  }
  ChargedTime(const ChargedTime&) = delete;

 private:
  Sandbox* const sandbox_;
  const std::uint64_t began_ns_;
};

}  // namespace m31::runtime
