#include "kernel/vm/step.h"

#include <fmt/format.h>

#include "kernel/vm/handlers.h"

namespace m31::vm {

namespace {

constexpr auto any_op = static_cast<Op>(code::op_count);

// For a known opcode, the compiler keeps that handler alone.
template <Op known>
[[gnu::always_inline]] inline std::optional<RunStatus> execute(Stepper& stepper, const Instruction* ip,
                                                               const FnCode* code, Slot* r, std::int64_t& fuel) {
  Fibril& f = *stepper.fibril;
  Host& host = *f.host;
  const Instruction ins = *ip;
  switch (known == any_op ? static_cast<Op>(ins.op) : known) {
#define OP(name, operands, flags, meaning) \
  case Op::name:                           \
    goto do_##name;
#include "kernel/code/opcodes.def"
#undef OP
  }
#define DISPATCH() goto stepped
#include "kernel/vm/handlers_call.inc"
#include "kernel/vm/handlers_jump.inc"
#include "kernel/vm/handlers_number.inc"
#include "kernel/vm/handlers_value.inc"
#undef DISPATCH
raised:
  stepper.outcome = Stepper::Outcome::raised;
  return std::nullopt;
out_of_fuel:
  stepper.outcome = Stepper::Outcome::out_of_fuel;
stepped:
  f.pc = ip;
  return std::nullopt;
}

template <Op known>
Stepped step(Stepper& stepper, const Instruction* ip, const FnCode* code, Slot* r, std::int64_t fuel) noexcept {
  Fibril& f = *stepper.fibril;
  f.pc = ip;
  f.code = code;
  f.base = r;
  stepper.found_key = 0;
  try {
    if (const auto status = execute<known>(stepper, ip, code, r, fuel)) {
      stepper.outcome = Stepper::Outcome::ended;
      stepper.status = *status;
    }
  } catch (...) {
    stepper.outcome = Stepper::Outcome::threw;
    stepper.thrown = std::current_exception();
  }
  stepper.stack_end = f.stack_end;
  const bool stays = stepper.outcome == Stepper::Outcome::goes_on && f.base == r && f.code == code;
  return {stays ? f.pc - ip : Stepped::elsewhere, fuel};
}

template <Op... frequent>
Step choose_step(Op op) {
  Step chosen = step<any_op>;
  ((chosen = op == frequent ? step<frequent> : chosen), ...);
  return chosen;
}

}  // namespace

Step step_for(Op op) {
  return choose_step<Op::native, Op::concat, Op::text_eq, Op::switch_text, Op::map_get, Op::map_has, Op::map_find,
                     Op::map_set, Op::map_next, Op::send, Op::receive>(op);
}

}  // namespace m31::vm
