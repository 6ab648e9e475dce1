// Handlers are found by the ranges of each function's code, innermost first.
#include "kernel/vm/unwind.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/vm/failed_variables.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/raise.h"

namespace m31::vm {

using code::FnCode;
using code::Instruction;

namespace {

using HandlerKind = code::HandlerRange::Kind;

constexpr std::size_t earlier_traces_max = 7;

std::size_t depth_of(const Fibril& f, const Slot* frame) { return static_cast<std::size_t>(frame - f.stack); }
bool covers(const code::HandlerRange& range, std::uint32_t pc) { return pc >= range.begin && pc < range.end; }
std::uint32_t trace_number_of(Slot error) { return error ? object(error)->high() : 0; }

// Returns false if the error has no trace yet.
bool recall_trace(RareParts& rare, Slot error) {
  const std::uint32_t number = trace_number_of(error);
  if (number != 0 && number == rare.trace_number && !rare.trace.empty()) return true;
  const auto kept = number == 0 ? rare.earlier_traces.end() : std::ranges::find(rare.earlier_traces, number, &KeptTrace::number);
  if (kept == rare.earlier_traces.end()) {
    set_trace_aside(rare);
    return false;
  }
  std::swap(kept->frames, rare.trace);
  std::swap(kept->number, rare.trace_number);
  return true;
}

// Returns whether a fibril that is being stopped enters this handler of its present frame. Those inside a `finally`
// block work as usual.
bool enters_while_stopping(const Fibril& f, StopPlace& stop, const code::HandlerRange& range) {
  const std::size_t frame = depth_of(f, f.base);
  if (frame > stop.frame || (frame == stop.frame && !covers(range, stop.pc))) return true;
  if (range.kind == HandlerKind::catch_ || frame < stop.last_frame) return false;
  stop.frame = frame;
  stop.pc = range.handler;
  return true;
}

// Returns the depth of the outermost frame that is in the body of a `finally`.
std::optional<std::size_t> last_frame_with_finally(const Fibril& f) {
  std::optional<std::size_t> last;
  for_each_frame(f, [&](const Slot* frame, const FnCode* code, std::uint32_t pc, bool) {
    for (const code::HandlerRange& range : code->handlers)
      if (range.kind == HandlerKind::finally && covers(range, pc)) last = depth_of(f, frame);
  });
  return last;
}

Slot make_stop_error(Fibril& f) {
  const CancelScope whole(nullptr);
  return make_error(f.heap, ErrorKind::killed, "the fibril was stopped");
}

}  // namespace

void set_trace_aside(RareParts& rare) {
  if (rare.trace.empty()) return;
  std::vector<KeptTrace>& kept = rare.earlier_traces;
  if (kept.size() < earlier_traces_max) kept.emplace_back();
  // It replaces the oldest in place, because each caught error comes here.
  const auto age = [&](const KeptTrace& each) { return each.number == 0 ? UINT32_MAX : rare.named_traces - each.number; };
  KeptTrace& oldest = *std::ranges::max_element(kept, {}, age);
  oldest.number = std::exchange(rare.trace_number, 0);
  oldest.frames.swap(rare.trace);
  rare.trace.clear();
}

void name_trace(Fibril& f) {
  RareParts& rare = f.rare_parts();
  Object* box = f.error ? object(f.error) : nullptr;
  if (!box || is_constant(box->header)) {        // a constant is of all fibrils
    rare.trace_number = 0;
    return;
  }
  // Errors are sent as messages, too: another fibril's numbers are others.
  if (rare.named_traces == 0) rare.named_traces = static_cast<std::uint32_t>(reinterpret_cast<std::uintptr_t>(&f) / fibril_block_bytes * 2654435761u);
  if (++rare.named_traces == 0) ++rare.named_traces;
  rare.trace_number = rare.named_traces;
  box->header = (box->header & UINT32_MAX) | std::uint64_t{rare.trace_number} << 32;
}

std::vector<FrameInfo> trace_of(const Fibril& fibril, Slot boxed_error) {
  const std::uint32_t number = trace_number_of(boxed_error);
  if (!fibril.rare || number == 0) return {};
  if (number == fibril.rare->trace_number) return fibril.rare->trace;
  const auto kept = std::ranges::find(fibril.rare->earlier_traces, number, &KeptTrace::number);
  return kept == fibril.rare->earlier_traces.end() ? std::vector<FrameInfo>() : kept->frames;
}

bool stop_after_finally(Fibril& f) {
  if (f.killed || f.state >= State::done) return false;
  Slot* outermost = nullptr;
  const code::HandlerRange* block = nullptr;
  for_each_frame(f, [&](Slot* frame, const FnCode* code, std::uint32_t pc, bool) {
    for (const code::HandlerRange& range : code->handlers) {
      const bool is_inner = frame == outermost && range.handler > block->handler;
      if (range.kind != HandlerKind::finally || pc < range.handler || pc >= range.block_end || is_inner) continue;
      outermost = frame;
      block = &range;
    }
  });
  if (!block) return false;
  const std::size_t depth = depth_of(f, outermost);
  f.rare_parts().stop = {depth, block->handler, std::min(depth, last_frame_with_finally(f).value_or(depth))};
  if (outermost[block->state] == 1) return true;  // It is going to raise an error of its own.
  const Slot error = make_stop_error(f);
  outermost[block->reg] = error;
  outermost[block->state] = 1;
  return true;
}

bool stop_through_finally(Fibril& f) {
  if ((f.killed && !f.rare->was_cancelled) || f.over_memory || f.state >= State::done) return false;
  const std::optional<std::size_t> last_frame = last_frame_with_finally(f);
  if (!last_frame) return false;
  f.error = make_stop_error(f);
  f.rare_parts().stop = {depth_of(f, f.base), f.pc_index(), *last_frame};
  f.killed = f.completion_is_ref = false;
  f.completion = 0;
  f.completed = Completion::none;
  f.wanted = nullptr;
  f.state = State::runnable;
  const bool has_handler = unwind(f);
  ENSURE(has_handler);
  return true;
}

bool is_stopping(const Fibril& f) { return f.rare && f.rare->stop; }

bool unwind(Fibril& f) {
  RareParts& rare = f.rare_parts();
  std::vector<FrameInfo>& trace = rare.trace;
  const bool has_trace = recall_trace(rare, f.error);
  // The function that raises it again stands there already, with the line that the error came from.
  bool is_known = has_trace && trace.back().code == f.code && !trace.back().is_outermost;
  const std::size_t most = std::min(trace.size() + trace_frames_max, 2 * trace_frames_max);
  std::optional<VariableKeeper> keeper = rare.stop || trace.size() >= trace_frames_max ? std::nullopt : VariableKeeper::for_error(f);
  for (bool under_way = false;; under_way = static_cast<code::Op>(f.pc->op) != code::Op::native) {
    std::uint32_t pc = f.pc_index();
    if (trace.size() < most && !std::exchange(is_known, false)) {
      trace.push_back({f.code, pc});
      if (keeper) [[unlikely]]
        trace.back().variables = keeper->keep(f.base, *f.code, pc, under_way);
    }
    for (const code::HandlerRange& range : f.code->handlers) {
      if (!covers(range, pc) || (rare.stop && !enters_while_stopping(f, *rare.stop, range))) continue;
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
