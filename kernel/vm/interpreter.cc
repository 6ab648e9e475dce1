// The interpreter: computed goto over 8-byte instructions, dispatched separately at each one's end. It is the
// specification: what compiled code may ever do is what happens here. The handlers of the instructions, by theme, are in
// handlers_*.inc: parts of the one function, for their labels are.
//
// `r` is the current frame's register 0, `ip` the instruction at work. fibril.code and fibril.base follow every call and return;
// fibril.pc is written before whatever may collect, raise or suspend. Fuel is handed out in portions, so that the
// interrupt flag is looked at now and then without being read at every call.
#include <fmt/format.h>

#include <new>

#include "kernel/jit/driver.h"
#include "kernel/jit/jit.h"
#include "kernel/vm/handlers.h"
#include "kernel/vm/rows_lost.h"

namespace m31::vm {
namespace {

// Of the steps of one slice. Calls of the host are not cancelled: the processor is in the middle of something then.
class StepCanceller final : public Canceller {
 public:
  StepCanceller(Fibril& fibril, Host& host) : fibril_(fibril), host_(host) {}
  bool is_cancelled(std::size_t held_bytes) override {
    if (code::info(static_cast<Op>(fibril_.pc->op)).calls_host) return false;
    if (held_bytes > room_bytes(fibril_.heap)) fibril_.over_memory = true;
    return fibril_.over_memory || fibril_.killed || host_.is_to_end(fibril_);
  }

 private:
  Fibril& fibril_;
  Host& host_;
};

// A fibril knows its host while it runs, for what its native words tell.
class KnownHost {
 public:
  KnownHost(Fibril& fibril, Host& host) : fibril_(fibril) { fibril.host = &host; }
  ~KnownHost() { fibril_.host = nullptr; }
  KnownHost(const KnownHost&) = delete;

 private:
  Fibril& fibril_;
};

RunStatus end_over_memory(Fibril& f) {
  return end_killed(f, ErrorKind::limit_exceeded,
                    f.rare && !f.rare->memory_message.empty() ? std::string(f.rare->memory_message)
                                                              : fmt::format("the fibril needs more than {} MiB", f.heap.bytes_max >> 20));
}

// `pc` stands at the step that was cancelled. It may have changed what its fibril alone has, so it is never done again.
RunStatus end_cancelled(Fibril& f) {
  if (f.over_memory) return end_over_memory(f);
  if (f.killed) return RunStatus::yielded;
  kill(f, ErrorKind::killed, "the fibril was ended");
  f.rare->was_cancelled = true;
  return RunStatus::yielded;
}

RunStatus interpret(Fibril& f, Host& host, std::int64_t total) {
#ifdef M31_TORMENT
  total = std::min<std::int64_t>(total, 1);
#endif
  ENSURE(f.state == State::runnable || f.state == State::blocked, static_cast<std::uint64_t>(f.state));
  if (f.killed) return end_killed(f, f.rare->kill_kind, f.rare->kill_message);
  f.collected_bytes = 0;
  f.has_interrupted_native = false;
  const bool has_waited = f.state == State::blocked;   // and may again at once: not worth the way into machine code
  if (f.state == State::blocked) {
    ENSURE(f.completed != Completion::none);
    f.state = State::runnable;
    if (!take_completion(f)) {
      if (!unwind(f)) return end_trapped(f);
    }
  }

  if (f.wanted && !resume_stream(f) && !unwind(f)) return end_trapped(f);

  static const void* const table[] = {
#define OP(name, operands, flags, meaning) &&do_##name,
#include "kernel/code/opcodes.def"
#undef OP
  };
  const Instruction* ip = f.pc;
  const FnCode* code = f.code;
  Slot* r = f.base;
  std::int64_t fuel = std::min(fuel_portion, total);
  Fuel budget{total, fuel, fuel};
  Instruction ins = *ip;

#define DISPATCH()        \
  do {                    \
    ins = *ip;            \
    goto* table[ins.op];  \
  } while (0)

  if (jit::mode == jit::Mode::now || (!has_waited && code->entry.load(std::memory_order_relaxed))) goto hot;
  DISPATCH();
#include "kernel/vm/handlers_number.inc"
#include "kernel/vm/handlers_jump.inc"
#include "kernel/vm/handlers_call.inc"
#include "kernel/vm/handlers_value.inc"

raised:
  if (f.killed) [[unlikely]]
    return end_killed(f, f.rare->kill_kind, f.rare->kill_message);
  if (!unwind(f)) return end_trapped(f);
  RELOAD();
  DISPATCH();

out_of_fuel:
  f.pc = ip;
  budget.left = fuel;
  if (const auto status = refuel(f, budget)) return *status;
hot:                                             // is the function at work when a portion ends, unless a native word has used that up
  if (jit::mode == jit::Mode::now || (jit::mode == jit::Mode::hot && static_cast<Op>(ip->op) != Op::native))
    if (const auto status = jit::run(f, budget)) return *status;
  fuel = budget.left;
  RELOAD();
  DISPATCH();
}

}  // namespace

std::optional<RunStatus> refuel(Fibril& f, Fuel& fuel) {
  fuel.total -= fuel.portion - fuel.left + take_noted_work();
  if (f.over_memory) [[unlikely]]
    return end_over_memory(f);
  if (f.interrupt.load(std::memory_order_relaxed)) {
    f.interrupt.store(false, std::memory_order_relaxed);
    return RunStatus::yielded;
  }
  if (fuel.total <= 0 || f.host->is_slice_over()) return RunStatus::yielded;
  fuel.portion = fuel.left = std::min(fuel_portion, fuel.total);
  return std::nullopt;
}

// Apart from the interpreter, whose machine registers a handler of exceptions would cost.
RunStatus run(Fibril& f, Host& host, std::int64_t fuel) {
  const KnownHost known(f, host);
  StepCanceller by(f, host);
  const CancelScope cancels(&by);
  for (;;) {
    try {
      try {
        return interpret(f, host, fuel);
      } catch (const LimitPassed& passed) {
        raise_error(f, ErrorKind::limit_exceeded, passed.what());
      } catch (const RowsLost& lost) {
        raise_error(f, ErrorKind::io_error, lost.what());
      }
      if (!unwind(f)) return end_trapped(f);
    } catch (const Cancelled&) {
      return end_cancelled(f);
    } catch (const std::bad_alloc&) {
      f.error = memory_error();
      f.heap.collect_at_bytes = 0;               // what the frames held that it leaves may be much
      if (f.code && !f.killed && unwind(f)) continue;
      end_trapped(f);
      const CancelScope whole(nullptr);
      collect(f.heap);
      return RunStatus::trapped;
    }
  }
}

}  // namespace m31::vm
