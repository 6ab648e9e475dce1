// What machine code and the C++ that drives it (driver.cc) have in common.
#pragma once

#include "kernel/jit/code_memory.h"
#include "kernel/jit/function.h"
#include "kernel/vm/step.h"

namespace m31::jit {

inline constexpr std::size_t cell_globals_max = 64;

// Returns whether this native function or host operation sets globals, so that their table may move.
inline bool sets_globals(std::string_view call) {
  return call.starts_with("brought.") || call == "ahead.begin" || call == "ahead.end" ||
         call == "variable.keepStream" || call == "variable.refresh";
}

struct MachineCode final : code::Compiled {
  struct Position {
    RegisterMap map;
    std::uint32_t offset = 0;
    bool is_entry = false, is_among_steps = false;
  };
  CodeMemory memory;                // a call enters at its beginning
  std::vector<Position> positions;  // by pc
  // Of a cell, by symbol: the type with which it sets that global through Activation::cell_globals, or null.
  std::vector<const types::Type*> set_types;
};

const MachineCode* machine_code_of(const code::FnCode& code);  // compiles it once; null: it is interpreted

// Of one run of a fibril, on the native stack. Machine code has it in rbx.
struct Activation {
  vm::Stepper stepper;  // first: steps get the same address
  const void *slow_path, *leave;
  void *entry_sp, *step_sp;
  vm::Global* globals;  // the fibril's table; never empty
  std::uint64_t globals_mask;
  vm::Slot items[item_regs];
  vm::Fuel fuel;
  std::int64_t credit, credited_at;  // in fuel: what machine code has gained; what was left then
  vm::Slot* frame;
  vm::Slot result;
  vm::Slot homes[all_homes];
  const code::FnCode* cell;
  vm::Global* cell_globals[cell_globals_max];  // null: it is not there with that type
};

struct Trampolines {
  // Loads `frame`, fuel and homes, and goes on at `address`. True: `frame` has returned `result`.
  bool (*enter)(Activation*, const void* address) = nullptr;  // null: there is no executable memory
  const void* slow_path = nullptr;                            // jumped to with the pc in eax and the FnCode in rcx
  const void* leave = nullptr;  // drops the native frames; the fibril says where it stands
};
const Trampolines& trampolines();

// Called by the slow path: interprets that instruction, and gives where machine code goes on. Null: it has to leave.
const void* take_slow_path(Activation& activation, const code::FnCode& code, std::uint32_t pc) noexcept;

}  // namespace m31::jit
