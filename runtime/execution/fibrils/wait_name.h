// What a fibril waits for, in a form by which fibrils can be grouped.
#pragma once

#include <string_view>

#include "kernel/vm/look.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

// Returns the name of an operation, such as "recv" or "http.req", or "" if the fibril does not wait. The string lives
// as long as the session.
inline std::string_view wait_name_of(const FibrilRecord& fibril) {
  switch (fibril.state) {
    case FibrilState::at_channel:
      return fibril.waiter.sends ? "send" : "recv";
    case FibrilState::selecting:
      return "select";
    case FibrilState::sleeping:
      return "sys.sleep";
    case FibrilState::calling: {
      // The operations behind a call on another node are private to the library.
      const std::string_view operation = vm::operation_of(*fibril.vm);
      return operation.starts_with("remote.") ? "on:" : operation;
    }
    case FibrilState::streaming:
      return "input";
    case FibrilState::flushing:
    case FibrilState::ending:
      return "fs.flush";
    case FibrilState::held:
      return "sys.resume";
    case FibrilState::runnable:
    case FibrilState::running:
    case FibrilState::colocating:
    case FibrilState::offloaded:
      break;
  }
  return {};
}

}  // namespace m31::runtime
