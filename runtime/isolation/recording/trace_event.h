// TraceEvent: one report of traced code (kernel/code/traced.h). An agent buffers these like writes, so the events of a
// turn are taken together with its result or not at all.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "kernel/vm/host.h"

namespace m31::runtime {

struct TraceEvent {
  enum class Kind : std::uint8_t { enter, leave, note, last = note } kind = Kind::note;
  std::uint64_t depth = 0;  // See vm::stack_depth.
  std::uint64_t at_ns = 0;  // The time is by the coordinator's clock.
  std::string text;         // This is the call, its result, or the note.
  auto fields() { return std::tie(kind, depth, at_ns, text); }
};

// Returns nothing if the operation is not a report of traced code.
std::optional<TraceEvent> trace_event_of(const vm::HostCall& call, std::string_view operation, std::uint64_t now_ns);

}  // namespace m31::runtime
