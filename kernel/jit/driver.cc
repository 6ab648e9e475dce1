#include "kernel/jit/driver.h"

#include "kernel/code/call_site.h"
#include "kernel/jit/jit.h"
#include "kernel/jit/machine_code.h"
#include "kernel/vm/frames.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/unwind.h"

namespace m31::jit {

namespace {

using Outcome = vm::Stepper::Outcome;

// In fuel. Code that is left more often than it gets on, as by streams that take turns, is quicker interpreted.
constexpr std::int64_t entry_cost = 4, first_credit = 64, credit_max = 4096;
constexpr std::ptrdiff_t native_stack_bytes_max = 64 << 10;  // looked at with each portion; a call takes 8 bytes

const MachineCode& compiled(const code::FnCode& code) {
  return *static_cast<const MachineCode*>(code.compiled.load(std::memory_order_acquire));
}

// After the table may have moved.
void find_globals(Activation& activation) {
  static vm::Global none{};
  vm::Fibril& f = *activation.stepper.fibril;
  const bool has_some = f.globals && !f.globals->table.empty();
  activation.globals = has_some ? f.globals->table.data() : &none;
  activation.globals_mask = has_some ? f.globals->table.size() - 1 : 0;
  if (!activation.cell) return;
  for (std::size_t i = 0; const types::Type* type : compiled(*activation.cell).set_types) {
    vm::Global* global = vm::find_global(f, activation.cell->symbols[i]);
    activation.cell_globals[i++] = global && global->type == type ? global : nullptr;
  }
}

// Fills the homes for where the fibril stands. Null: machine code cannot begin there.
const void* prepare_entry(Activation& activation, const MachineCode& machine) {
  vm::Fibril& f = *activation.stepper.fibril;
  const MachineCode::Position& position = machine.positions[f.pc_index()];
  if (!position.is_entry) return nullptr;
  bool is_whole = true;
  for_each_bit(position.map.used, [&](unsigned home) {
    const Reg reg = position.map.holds[home];
    if (reg < f.code->register_count)
      activation.homes[home] = f.base[reg];
    else if (const vm::Global* global = vm::readable_global(f, *f.code, reg - f.code->register_count - item_regs))
      activation.homes[home] = global->value;
    else
      is_whole = false;
  });
  if (!machine.set_types.empty() && std::exchange(activation.cell, f.code) != f.code) find_globals(activation);
  activation.frame = f.base;
  activation.stepper.stack_end = f.stack_end;
  return is_whole ? machine.memory.begin() + position.offset : nullptr;
}

void step_once(Activation& activation) {
  const vm::Fibril& f = *activation.stepper.fibril;
  const auto op = static_cast<Op>(f.pc->op);
  const bool may_add_globals = op == Op::set_global || !f.code->brought.empty() ||
                               ((op == Op::native || op == Op::host) && sets_globals(f.code->call_sites[f.pc->b].name));
  const std::int64_t before = activation.fuel.left;
  activation.fuel.left = vm::step_for(op)(activation.stepper, f.pc, f.code, f.base, activation.fuel.left).fuel;
  activation.credited_at -= before - activation.fuel.left;  // no gain of machine code
  if (may_add_globals) find_globals(activation);
}

// Gives what the run ends with, if it does.
std::optional<vm::RunStatus> take_outcome(Activation& activation) {
  vm::Fibril& f = *activation.stepper.fibril;
  switch (std::exchange(activation.stepper.outcome, Outcome::goes_on)) {
    case Outcome::goes_on:
      break;
    case Outcome::out_of_fuel:
      return vm::refuel(f, activation.fuel);
    case Outcome::raised: {
      if (f.killed) return vm::end_killed(f, f.rare->kill_kind, f.rare->kill_message);
      const std::size_t globals = f.globals ? f.globals->count : 0;
      if (!vm::unwind(f)) return vm::end_trapped(f);
      if (f.globals && f.globals->count != globals) find_globals(activation);  // See vm/failed_variables.h.
      break;
    }
    case Outcome::ended:
      return activation.stepper.status;
    case Outcome::threw:
      std::rethrow_exception(activation.stepper.thrown);
  }
  return std::nullopt;
}

std::int64_t remaining(const vm::Fuel& fuel) { return fuel.total - (fuel.portion - fuel.left); }

// Charges one way out of machine code and back. False: that does not pay any more.
bool pay_for_entry(Activation& activation) {
  const std::int64_t left = remaining(activation.fuel), spent = std::exchange(activation.credited_at, left) - left;
  activation.credit = std::min(activation.credit + spent - entry_cost, credit_max);
  return activation.credit > 0 || mode == Mode::now;
}

}  // namespace

const void* take_slow_path(Activation& activation, const code::FnCode& code, std::uint32_t pc) noexcept {
  vm::Stepper& stepper = activation.stepper;
  vm::Fibril& f = *stepper.fibril;
  const MachineCode& machine = compiled(code);
  const RegisterMap& map = machine.positions[pc].map;
  for_each_bit(map.dirty, [&](unsigned home) { activation.frame[map.holds[home]] = activation.homes[home]; });
  f.base = activation.frame;
  f.code = &code;
  f.pc = &code.instructions[pc];
  step_once(activation);
  const auto depth = static_cast<char*>(activation.entry_sp) - static_cast<char*>(activation.step_sp);
  if (stepper.outcome == Outcome::out_of_fuel && !f.over_memory && depth < native_stack_bytes_max) {
    stepper.status = vm::RunStatus::yielded;
    stepper.outcome = vm::refuel(f, activation.fuel) ? Outcome::ended : Outcome::goes_on;
  }
  const bool stays = stepper.outcome == Outcome::goes_on && f.base == activation.frame && f.code == &code;
  return stays && pay_for_entry(activation) ? prepare_entry(activation, machine) : nullptr;
}

std::optional<vm::RunStatus> run(vm::Fibril& f, vm::Fuel& fuel) {
  const Trampolines& ways = trampolines();
  Activation activation;
  activation.stepper.fibril = &f;
  activation.slow_path = ways.slow_path;
  activation.leave = ways.leave;
  activation.fuel = fuel;
  activation.cell = nullptr;
  find_globals(activation);
  activation.credit = first_credit;
  activation.credited_at = remaining(fuel);
  while (pay_for_entry(activation)) {
    const MachineCode* machine = machine_code_of(*f.code);
    if (!machine || (mode == Mode::hot && machine->positions[f.pc_index()].is_among_steps)) break;
    if (const void* address = prepare_entry(activation, *machine); !address) {
      step_once(activation);
    } else if (ways.enter(&activation, address)) {
      f.base = activation.frame;
      if (!vm::leave_frame(f, activation.result, f.pc, f.code, f.base)) return vm::RunStatus::done;
    }
    if (const auto status = take_outcome(activation)) return status;
  }
  fuel = activation.fuel;
  return std::nullopt;
}

}  // namespace m31::jit
