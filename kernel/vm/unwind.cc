// Handlers are found by the ranges of each function's code, innermost first.
#include "kernel/vm/unwind.h"

#include <algorithm>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/raise.h"

namespace m31::vm {

using code::FnCode;
using code::Instruction;

void name_trace(Fibril& f) {
  RareParts& rare = f.rare_parts();
  Object* box = f.error ? object(f.error) : nullptr;
  if (!box || is_constant(box->header)) {        // a constant is of all fibrils
    rare.trace_number = 0;
    return;
  }
  // Errors are sent as messages, too: another fibril's numbers are others.
  if (rare.trace_number == 0) rare.trace_number = static_cast<std::uint32_t>(reinterpret_cast<std::uintptr_t>(&f) / fibril_block_bytes * 2654435761u);
  if (++rare.trace_number == 0) ++rare.trace_number;
  box->header = (box->header & UINT32_MAX) | std::uint64_t{rare.trace_number} << 32;
}

bool unwind(Fibril& f) {
  RareParts& rare = f.rare_parts();
  std::vector<FrameInfo>& trace = rare.trace;
  const bool has_trace = rare.trace_number != 0 && f.error && object(f.error)->high() == rare.trace_number && !trace.empty();
  if (!has_trace) trace.clear();
  // The function that raises it again stands there already, with the line that the error came from.
  bool is_known = has_trace && trace.back().code == f.code && !trace.back().is_outermost;
  const std::size_t most = std::min(trace.size() + trace_frames_max, 2 * trace_frames_max);
  for (;;) {
    std::uint32_t pc = f.pc_index();
    if (trace.size() < most && !std::exchange(is_known, false)) trace.push_back({f.code, pc});
    for (const code::HandlerRange& range : f.code->handlers) {
      if (pc < range.begin || pc >= range.end) continue;
      name_trace(f);
      f.base[range.reg] = f.error;
      f.error = 0;
      f.pc = f.code->instructions.data() + range.handler;
      return true;
    }
    const auto* caller = reinterpret_cast<const FnCode*>(f.base[-2]);
    if (!caller) return false;
    f.pc = reinterpret_cast<const Instruction*>(f.base[-1]) - 1;
    f.base -= distance_to_callee(*caller, *f.pc);
    f.code = caller;
  }
}

RunStatus end_trapped(Fibril& f) {
  f.state = State::trapped;
  f.code = nullptr;
  return RunStatus::trapped;
}

RunStatus end_killed(Fibril& f, ErrorKind kind, std::string_view message) {
  const CancelScope whole(nullptr);      // why it ends is told, whatever it is over
  std::vector<FrameInfo>& trace = f.rare_parts().trace;
  trace.clear();
  for_each_frame(f, [&](Slot*, const FnCode* code, std::uint32_t pc, bool) {
    if (trace.size() < trace_frames_max) trace.push_back({code, pc});
  });
  f.code = nullptr;                      // nothing but the error lives from here on
  f.completion_is_ref = false;
  raise_error(f, kind, message);
  return end_trapped(f);
}

}  // namespace m31::vm
