// Comparisons, jumps, loops, calls and steps. They spend the fuel that the interpreter does.
#include <algorithm>

#include "kernel/code/call_site.h"
#include "kernel/jit/emitter.h"
#include "kernel/vm/fast_paths.h"

namespace m31::jit {

namespace {

bool is_loop_form(Op op) { return code::info(op).name.ends_with("_loop"); }
Op plain_form(Op op) { return static_cast<Op>(static_cast<int>(op) - is_loop_form(op)); }

CondCode integer_condition(Op plain) {
  using enum Op;
  switch (plain) {
    case ne:
    case jump_ne:
    case jump_ne_imm:
    case jump_mod_ne:
    case jump_true:
      return CondCode::kNotEqual;
    case lt:
    case jump_lt:
    case jump_lt_imm:
      return CondCode::kSignedLT;
    case le:
    case jump_le:
    case jump_le_imm:
      return CondCode::kSignedLE;
    case jump_gt_imm:
      return CondCode::kSignedGT;
    case jump_ge_imm:
      return CondCode::kSignedGE;
    default:
      return CondCode::kEqual;
  }
}

Mem count_at(const Gp& code, std::size_t offset) { return x86::dword_ptr(code, static_cast<std::int32_t>(offset)); }

}  // namespace

CondCode Emitter::compare_reals(Op plain, Reg left, Reg right) {
  using enum Op;
  const Xmm x = real(left, xmm0), y = real(right, xmm1);
  const bool is_equal = plain == float_eq || plain == jump_float_eq;
  if (is_equal || plain == float_ne || plain == jump_float_ne) {
    a_.vcmpsd(xmm0, x, y, x86::CmpImm::kEQ);
    a_.vmovd(eax, xmm0);
    a_.test(eax, eax);
    return is_equal ? CondCode::kNotZero : CondCode::kZero;
  }
  a_.vucomisd(y, x);  // so that with NaN it is not above
  const bool is_strict = plain == float_lt || plain == jump_float_lt || plain == jump_float_nlt;
  const CondCode holds = is_strict ? CondCode::kUnsignedGT : CondCode::kUnsignedGE;
  return plain == jump_float_nlt || plain == jump_float_nle ? x86::negateCond(holds) : holds;
}

CondCode Emitter::test_type(Reg boxed, const types::Type* type) {
  const Label done = a_.newLabel();
  const Gp box = general(boxed, rax);
  a_.cmp(box, 1);  // None is below, and so not equal
  a_.jb(done);
  a_.cmp(word_at(box, offsetof(vm::Box, type_id)), type->id);
  a_.bind(done);
  return CondCode::kEqual;
}

// Sets the flags for a comparison or a conditional jump. Nothing: it is neither.
std::optional<CondCode> Emitter::compare() {
  using enum Op;
  const Op op = plain_form(node_->op);
  const auto [left, right] = node_->result == no_reg ? std::pair(node_->a, node_->b) : std::pair(node_->b, node_->c);
  const auto is_among = [op](Op first, Op last) { return op >= first && op <= last; };
  if (is_among(float_eq, float_le) || is_among(jump_float_eq, jump_float_nle)) return compare_reals(op, left, right);
  if (op == is_type || op == jump_is_type) return test_type(left, code_.types[right]);
  if (op == jump_not_type) return x86::negateCond(test_type(left, code_.types[right]));
  if (is_among(eq, le) || is_among(jump_eq, jump_le))
    a_.emit(x86::Inst::kIdCmp, general(left, rax), general_or_memory(right, rcx));
  else if (is_among(jump_eq_imm, jump_ge_imm))
    a_.cmp(general(left, rax), static_cast<std::int16_t>(right));
  else if (is_among(jump_mod_eq, jump_mod_ne))
    a_.cmp(divide_by_constant(left, right, true), node_->extra);
  else if (is_among(jump_true, jump_false) || op == is_none)
    a_.cmp(general(left, rax), 0);
  else
    return std::nullopt;
  return integer_condition(op);
}

// Spends one. Where to go when the sign says that there was none.
Label Emitter::out_of_fuel() {
  a_.sub(fuel_reg, 1);
  return cold([this, slow = slow()] {
    a_.add(fuel_reg, 1);
    a_.jmp(slow);
  });
}

void Emitter::jump_if(std::optional<CondCode> condition) {
  if (function_.successors(*node_).empty()) return;  // behind what never returns
  const Label target = label_of(function_.successors(*node_)[0]);
  if (!is_loop_form(node_->op)) {
    condition ? a_.j(*condition, target) : a_.jmp(target);
    return;
  }
  const Label ended = a_.newLabel();
  if (condition) a_.short_().j(x86::negateCond(*condition), ended);
  const Label refuel = out_of_fuel();
  a_.jns(target);
  a_.jmp(refuel);
  a_.bind(ended);
}

void Emitter::advance_loop() {
  const Node& node = *node_;
  const bool is_list = node.op == Op::list_next;
  const Reg counter = node.a + is_list;
  const Label ended = a_.newLabel();
  const Gp at = general(counter, rdx), list = is_list ? general(node.a, rax) : rax;
  a_.emit(x86::Inst::kIdCmp, at,
          is_list ? word_at(list, offsetof(vm::List, count)) : general_or_memory(node.a + 1, rcx));
  a_.short_().jge(ended);
  a_.js(out_of_fuel());
  if (is_list) {
    a_.mov(ecx, high_of(list));
    a_.add(rcx, at);
    a_.mov(rax, word_at(list, offsetof(vm::List, items)));
  }
  a_.add(at, 1);  // first: where the body always leaves the loop, the element may have its home
  put(counter, home(counter), at);
  if (!is_list) a_.lea(result_general(), x86::ptr(at, -1));
  is_list ? set_result(array_slot(rax, rcx)) : set_result(result_general());
  a_.jmp(label_of(function_.successors(node)[0]));
  a_.bind(ended);
}

// Unless it is this function, its entry into rax; of a closure also its FnCode into rdx. The slow path compiles one
// that has none, and grows the stack.
void Emitter::find_callee() {
  const Node& node = *node_;
  const code::FnCode* callee = node.op == Op::call_closure ? nullptr : code_.callees[node.b];
  if (callee) {
    if (callee != &code_) a_.mov_address(rdx, callee);
    a_.lea(rcx, slot_at(frame_reg, node.a + static_cast<int>(callee->register_count)));
  } else {
    a_.mov(rdx, word_at(without_flag(general(node.b, rax), vm::flag_wide), offsetof(vm::Closure, code)));
    a_.mov(ecx, count_at(rdx, offsetof(code::FnCode, register_count)));
    a_.lea(rcx, x86::ptr(frame_reg, rcx, 3, 8 * node.a));
  }
  a_.cmp(rcx, M31_ACTIVATION(stepper.stack_end));
  a_.ja(slow());
  if (callee == &code_) return;
  a_.mov(rax, word_at(rdx, offsetof(code::FnCode, entry)));
  a_.test(rax, rax);
  a_.jz(slow());
}

// The homes are free by now.
void Emitter::copy_captures() {
  const Label next = a_.newLabel(), test = a_.newLabel();
  a_.mov(rsi, memory(node_->b));
  a_.mov(ecx, count_at(rdx, offsetof(code::FnCode, capture_count)));
  a_.mov(edx, count_at(rdx, offsetof(code::FnCode, parameter_count)));
  a_.lea(rdx, x86::ptr(frame_reg, rdx, 3, 8 * node_->a));
  a_.jmp(test);
  a_.bind(next);
  a_.mov(rdi, x86::qword_ptr(rsi, rcx, 3, offsetof(vm::Closure, captures)));
  a_.mov(x86::qword_ptr(rdx, rcx, 3), rdi);
  a_.bind(test);
  a_.sub(ecx, 1);
  a_.jns(next);
}

void Emitter::call() {
  const Node& node = *node_;
  find_callee();
  a_.js(out_of_fuel());
  save_homes();
  if (node.op == Op::call_closure) copy_captures();
  const bool is_self = node.op != Op::call_closure && code_.callees[node.b] == &code_;
  if (node.op == Op::tail_call) {
    for (std::uint32_t i = 0; i < code_.callees[node.b]->parameter_count; ++i) store(memory(i), node.a + i, rcx);
    is_self ? a_.jmp(entry_) : a_.jmp(rax);
    return;
  }
  a_.add(frame_reg, 8 * node.a);
  const Label header = cold([this, pc = node.pc] {
    a_.embedUInt64(a_.bits_of(&code_));
    a_.embedUInt64(a_.bits_of(code_.instructions.data() + pc + 1));
  });
  a_.vmovups(xmm0, x86::ptr(header));
  a_.vmovups(x86::ptr(frame_reg, -16), xmm0);
  is_self ? a_.call(entry_) : a_.call(rax);
  a_.sub(frame_reg, 8 * node.a);
  set_result(rax);
  for (const std::uint32_t next : function_.successors(node)) load_homes(next, node.result_home);
}

void Emitter::try_fast_path(const Label& done) {
  const vm::FastPath path = vm::fast_path_for(code_, node_->pc);
  if (!path) return;
  const bool is_native = node_->op == Op::native;
  const std::array<Gp, 3> operands{rdx, rcx, x86::r8};
  a_.lea(rsi, memory(is_native ? node_->c : node_->a));
  if (is_native) {
    for (std::uint32_t i = 0; i < code_.call_sites[node_->b].arg_count && i < operands.size(); ++i)
      a_.mov(operands[i], memory(node_->a + i));
    if (code_.call_sites[node_->b].arg_count > operands.size()) a_.lea(operands[2], memory(node_->a + 2));
  } else {
    a_.mov(operands[0], memory(node_->b));
    a_.mov(operands[1], memory(node_->c));
  }
  a_.call_native(reinterpret_cast<const void*>(path));
  a_.test(rax, rax);
  a_.jnz(done);
}

void Emitter::step() {
  // These may move the table of globals, which only the slow path looks up again.
  if ((node_->op == Op::native || node_->op == Op::host) && sets_globals(code_.call_sites[node_->b].name)) {
    a_.jmp(slow());
    return;
  }
  const Label done = a_.newLabel();
  save_homes();
  try_fast_path(done);
  a_.mov_address(rsi, &code_.instructions[node_->pc]);
  a_.mov_address(rdx, &code_);
  a_.mov(rcx, frame_reg);
  a_.mov(x86::r8, fuel_reg);
  a_.call_native(reinterpret_cast<const void*>(vm::step_for(node_->op)));
  a_.mov(fuel_reg, rdx);
  a_.bind(done);
  std::vector<std::uint32_t> next(function_.successors(*node_).begin(), function_.successors(*node_).end());
  std::ranges::sort(next);
  go_on_at({next.begin(), std::unique(next.begin(), next.end())}, true);
}

// By a binary search for the distance in rax.
void Emitter::go_on_at(std::span<const std::uint32_t> nodes, bool is_last) {
  if (nodes.empty()) {
    a_.jmp(leave_);
    return;
  }
  const std::size_t half = nodes.size() / 2;
  a_.cmp(rax, static_cast<std::int32_t>(function_.nodes[nodes[half]].pc - node_->pc));
  if (half == 0) {
    a_.jne(leave_);
    load_homes(nodes[0]);
    if (!is_last || nodes[0] != index_ + 1) a_.jmp(label_of(nodes[0]));
    return;
  }
  const Label lower = a_.newLabel();
  a_.jl(lower);
  go_on_at(nodes.subspan(half), false);
  a_.bind(lower);
  go_on_at(nodes.first(half), is_last);
}

bool Emitter::emit_control() {
  if (advances(node_->op)) {
    advance_loop();
  } else if (plain_form(node_->op) == Op::jump) {
    jump_if(std::nullopt);
  } else if (node_->op == Op::ret) {
    for (const Reg each : code_.var_parameters)  // the caller reads them in its window
      if (node_->map.dirty >> home(each) & 1) a_.store(memory(each), home(each));
    copy_to(rax, node_->a);
    a_.ret();
  } else if (const auto condition = compare(); !condition) {
    return false;
  } else if (node_->result == no_reg) {
    jump_if(condition);
  } else {
    a_.set(*condition, x86::al);
    a_.movzx(result_general().r32(), x86::al);
    set_result(result_general());
  }
  return true;
}

}  // namespace m31::jit
