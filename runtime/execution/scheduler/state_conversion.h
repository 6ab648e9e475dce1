// Writing or reading the state of a turn, which may take long: others run meanwhile, and Ctrl-C ends it.
#pragma once

#include <chrono>

#include "kernel/base/cancel.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/offload/messages.h"
#include "runtime/execution/scheduler/processor_lock.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

// After Ctrl-C, the state of the main program is awaited for so long.
inline constexpr std::chrono::milliseconds recall_wait{50};

template <class Step>
TurnEnd convert_state(FibrilRecord& fibril, Step step) {
  struct UnlessEnded final : Canceller {
    explicit UnlessEnded(const FibrilRecord& of) : fibril(of), began_ns(monotonic_ns()) {}
    bool is_cancelled(std::size_t) override {
      const bool is_ended = fibril.kill_pending || fibril.part->session->is_interrupted(fibril);
      return is_ended && std::chrono::nanoseconds(monotonic_ns() - began_ns) > recall_wait / 2;
    }
    const FibrilRecord& fibril;
    const std::uint64_t began_ns;
  } by(fibril);
  fibril.state = FibrilState::running;
  fibril.kill_pending = false;
  try {
    const DetachedSection detached(fibril, false);
    const CancelScope cancels(&by);
    return step();
  } catch (const Cancelled&) {
    return TurnEnd::lost;
  } catch (const std::bad_alloc&) {
    return TurnEnd::too_large;
  }
}

}  // namespace m31::runtime
