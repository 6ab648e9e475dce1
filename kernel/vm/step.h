// One instruction by the interpreter's own handler: what machine code (kernel/jit) does not do itself. So only the
// instructions that it has in line can differ from the interpreter's.
#pragma once

#include <exception>
#include <optional>

#include "kernel/vm/layout.h"

namespace m31::vm {

struct Fuel {
  std::int64_t total = 0;  // of this run, when the portion was handed out
  std::int64_t portion = 0, left = 0;
};

// Where a portion is used up: hands out the next, or gives what the run ends with.
std::optional<RunStatus> refuel(Fibril& f, Fuel& fuel);

struct Stepper {
  enum class Outcome : std::uint8_t { goes_on, out_of_fuel, raised, ended, threw };

  Fibril* fibril = nullptr;
  Slot* stack_end = nullptr;           // the fibril's, after each step
  Outcome outcome = Outcome::goes_on;  // a step that goes on does not write it
  RunStatus status = RunStatus::yielded;
  // Of the last look-up of a fast path (fast_paths.h). A step may move objects, and forgets the key.
  Slot found_map = 0, found_key = 0;
  MapEntry* found = nullptr;
  std::exception_ptr thrown;  // machine code has no unwind tables
};

struct Stepped {
  static constexpr std::int64_t elsewhere = INT32_MIN;
  std::int64_t distance;  // to the next instruction, if it goes on in the same frame
  std::int64_t fuel;
};

// All registers are in the frame `r`. Afterwards the fibril stands where it goes on.
using Step = Stepped (*)(Stepper&, const code::Instruction* ip, const code::FnCode* code, Slot* r,
                         std::int64_t fuel) noexcept;
Step step_for(code::Op op);

}  // namespace m31::vm
