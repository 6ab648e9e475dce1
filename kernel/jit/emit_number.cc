// Arithmetic.
#include "kernel/jit/emitter.h"

namespace m31::jit {

namespace Inst = x86::Inst;

// Where the result takes the home of an operand, an overflow is undone for the interpreter.
void Emitter::add_or_subtract() {
  const Node& node = *node_;
  const bool is_constant = node.op == Op::add_imm, subtracts = node.op == Op::sub;
  const bool swaps = node.op == Op::add && home(node.c) == node.result_home;
  const Reg left = swaps ? node.c : node.b, right = swaps ? node.b : node.c;
  const asmjit::Operand amount =
      is_constant ? asmjit::Imm(static_cast<std::int16_t>(node.c)) : general_or_memory(right, rcx);
  const bool is_in_place =
      is_general(node.result_home) && home(left) == node.result_home && (is_constant || left != right);
  const Gp sum = is_in_place || !(node.map.used >> node.result_home & 1) ? result_general() : rax;
  copy_to(sum, left);
  a_.emit(subtracts ? Inst::kIdSub : Inst::kIdAdd, sum, amount);
  a_.jo(!is_in_place ? slow() : cold([=, this, slow = slow()] {
    a_.emit(subtracts ? Inst::kIdAdd : Inst::kIdSub, sum, amount);
    a_.jmp(slow);
  }));
  set_result(sum);
}

// Rounded down, x / d is ~(~x / d) for a negative x; and of 63 bits it is the upper half of a product (Granlund and
// Montgomery). REQUIRES: divisor > 0
Gp Emitter::divide_by_constant(Reg dividend, std::int32_t divisor, bool wants_rest) {
  const auto bits = static_cast<int>(std::bit_width(static_cast<std::uint32_t>(divisor - 1)));
  if (std::has_single_bit(static_cast<std::uint32_t>(divisor))) {
    copy_to(rax, dividend);
    wants_rest ? a_.and_(rax, divisor - 1) : a_.sar(rax, bits);
    return rax;
  }
  const auto divide_rdx = [=, this] {
    a_.mov(rax, static_cast<std::uint64_t>((static_cast<unsigned __int128>(1) << (63 + bits)) / divisor + 1));
    a_.mul(rdx);
    a_.shr(rdx, bits - 1);
  };
  const Label done = a_.newLabel();
  copy_to(rdx, dividend);
  a_.test(rdx, rdx);
  a_.js(cold([=, this] {
    a_.not_(rdx);
    divide_rdx();
    a_.not_(rdx);
    a_.jmp(done);
  }));
  divide_rdx();
  a_.bind(done);
  if (!wants_rest) return rdx;
  a_.imul(rdx, rdx, -divisor);
  a_.emit(Inst::kIdAdd, rdx, general_or_memory(dividend, rcx));
  return rdx;
}

void Emitter::divide() {
  const Node &node = *node_, &before = function_.nodes[index_ - (index_ > 0)];
  const bool wants_rest = node.op == Op::mod;
  if (!node.is_target && before.op == Op::load_int && before.a == node.c && before.wide > 0)
    return set_result(divide_by_constant(node.b, before.wide, wants_rest));
  const Label done = a_.newLabel();
  const Gp divisor = general(node.c, rcx);
  copy_to(rax, node.b);
  a_.test(divisor, divisor);
  a_.jle(slow());
  a_.mov(rdx, rax);
  a_.or_(rdx, divisor);
  a_.shr(rdx, 32);
  a_.jnz(cold([=, this] {
    a_.cqo();
    a_.idiv(divisor);
    a_.test(rdx, rdx);
    a_.jns(done);
    a_.add(rdx, divisor);
    a_.sub(rax, 1);
    a_.jmp(done);
  }));
  a_.div(divisor.r32());
  a_.bind(done);
  set_result(wants_rest ? rdx : x86::rax);
}

bool Emitter::emit_integer() {
  const Node& node = *node_;
  const auto constant = static_cast<std::int16_t>(node.c);
  const auto in_rax = [&](asmjit::InstId instruction, const asmjit::Operand& other) {
    copy_to(rax, node.b);
    a_.emit(instruction, rax, other);
    if (node.op == Op::mul || node.op == Op::mul_imm || node.op == Op::neg) a_.jo(slow());
    set_result(rax);
    return true;
  };
  const auto binary = [&](asmjit::InstId instruction) { return in_rax(instruction, general_or_memory(node.c, rcx)); };
  switch (node.op) {
    case Op::add:
    case Op::sub:
    case Op::add_imm:
      add_or_subtract();
      return true;
    case Op::floordiv:
    case Op::mod:
      divide();
      return true;
    case Op::floordiv_imm:
    case Op::mod_imm:
      set_result(divide_by_constant(node.b, constant, node.op == Op::mod_imm));
      return true;
    case Op::mul:
    case Op::wrap_mul:
      return binary(Inst::kIdImul);
    case Op::mul_imm:
      return in_rax(Inst::kIdImul, asmjit::Imm(constant));
    case Op::wrap_add:
      return binary(Inst::kIdAdd);
    case Op::wrap_sub:
      return binary(Inst::kIdSub);
    case Op::bit_and:
      return binary(Inst::kIdAnd);
    case Op::bit_or:
      return binary(Inst::kIdOr);
    case Op::bit_xor:
      return binary(Inst::kIdXor);
    case Op::bit_not:
      return in_rax(Inst::kIdNot, {});
    case Op::neg:
      return in_rax(Inst::kIdNeg, {});
    case Op::not_:
      return in_rax(Inst::kIdXor, asmjit::Imm(1));
    case Op::shl:
    case Op::shr:
      copy_to(rcx, node.c);
      a_.cmp(rcx, 63);
      a_.ja(slow());
      return in_rax(node.op == Op::shl ? Inst::kIdShl : Inst::kIdSar, x86::cl);
    default:
      return false;
  }
}

bool Emitter::emit_real() {
  const Node& node = *node_;
  const Xmm result = result_real();
  switch (node.op) {
    case Op::float_add:
      a_.vaddsd(result, real(node.b, xmm0), real(node.c, xmm1));
      break;
    case Op::float_sub:
      a_.vsubsd(result, real(node.b, xmm0), real(node.c, xmm1));
      break;
    case Op::float_mul:
      a_.vmulsd(result, real(node.b, xmm0), real(node.c, xmm1));
      break;
    case Op::float_mul_add:
      a_.vmulsd(xmm0, real(node.b, xmm0), real(node.c, xmm1));
      a_.vaddsd(result, xmm0, real(node.extra, xmm1));
      break;
    case Op::float_div:
      copy_to(rax, node.c);
      a_.add(rax, rax);  // without its sign
      a_.jz(slow());
      a_.vdivsd(result, real(node.b, xmm0), real(node.c, xmm1));
      break;
    case Op::float_neg:
      a_.mov(rax, vm::slot_of_float(-0.0));
      a_.vmovq(xmm1, rax);
      a_.vxorpd(result, real(node.b, xmm0), xmm1);
      break;
    case Op::float_sqrt: {
      const Xmm square = real(node.b, xmm0);
      a_.vsqrtsd(result, square, square);
      break;
    }
    case Op::int_to_float:
      a_.vxorpd(xmm0, xmm0, xmm0);  // or it would wait for whoever wrote that last
      a_.vcvtsi2sd(result, xmm0, general(node.b, rax));
      break;
    default:
      return false;
  }
  set_result(result);
  return true;
}

}  // namespace m31::jit
