// Function: bytecode as the compiler sees it. Beyond the registers of the frame it has virtual ones: for the items of
// lists that were looked up, and for the values of globals.
#pragma once

#include <array>
#include <bit>
#include <span>
#include <vector>

#include "kernel/code/code.h"
#include "kernel/code/opcodes.h"

namespace m31::jit {

using code::Op;
using Reg = std::uint16_t;
using Home = std::uint8_t;  // a machine register: the general ones first, then those for Floats
using HomeSet = std::uint32_t;

inline constexpr Reg no_reg = UINT16_MAX, item_regs = 4;
inline constexpr Home general_homes = 9, all_homes = 23, in_memory = all_homes;
inline constexpr int weight_of_once = 4;

template <class Word, class Visit>
void for_each_bit(Word bits, Visit visit) {
  for (; bits; bits &= bits - 1) visit(static_cast<unsigned>(std::countr_zero(bits)));
}

// What the machine registers hold before a node. All other live registers are in memory.
struct RegisterMap {
  HomeSet used = 0, dirty = 0;  // dirty: memory may have an older value
  std::array<Reg, all_homes> holds{};

  Home home_of(Reg reg) const {
    for (HomeSet left = used; left; left &= left - 1)
      if (holds[std::countr_zero(left)] == reg) return std::countr_zero(left);
    return in_memory;
  }
};

struct Node {
  enum class Kind : std::uint8_t { in_line, step, call };  // the last two find all in memory, and leave it there

  Op op{};
  Kind kind = Kind::in_line;
  Reg a = 0, b = 0, c = 0;
  std::int32_t wide = 0, extra = 0;  // b and c as one number; the second word
  std::uint32_t pc = 0;
  Reg result = no_reg;
  bool is_target = false, is_loop_head = false;
  bool is_among_steps = false;  // its innermost loop has so many that the interpreter is quicker
  std::uint32_t successors_begin = 0, successors_end = 0;  // where it jumps to comes first
  float weight = 1;                                        // how often it is thought to run

  RegisterMap map;
  Home result_home = in_memory;
  bool needs_item = false;  // then the frame is not enough to go on here
};

struct Function {
  explicit Function(const code::FnCode& of) : code(of) {}

  Reg first_item() const { return code.register_count; }
  Reg first_global() const { return first_item() + item_regs; }
  std::size_t reg_count() const { return code.register_count + item_regs + code.symbols.size(); }
  std::span<const std::uint32_t> successors(const Node& node) const {
    return {edges.data() + node.successors_begin, edges.data() + node.successors_end};
  }

  const code::FnCode& code;
  std::vector<Node> nodes;
  std::vector<std::uint32_t> edges;
  std::vector<std::uint32_t> node_at;  // by pc
};

inline bool advances(Op op) { return op == Op::range_next || op == Op::list_next; }

// Both false: it is too large.
bool lower(Function& function);
bool allocate_registers(Function& function);

}  // namespace m31::jit
