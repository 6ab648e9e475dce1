// Emitter: x86-64 for the nodes of one function, in one pass. The code does not depend on where it lies.
//
//   rbx the Activation   rbp register 0 of the frame   r15 fuel   rax rcx rdx xmm0 xmm1 free in each node
//
// A node has only its common case in line. Before it has changed anything it may jump to `slow()`, where the
// interpreter does the whole instruction. The native stack holds return addresses and nothing else.
#pragma once

#include <asmjit/x86.h>

#include <functional>

#include "kernel/jit/machine_code.h"

// Objects of the heap derive from their header, and have no virtual function.
#pragma GCC diagnostic ignored "-Winvalid-offsetof"

namespace m31::jit {

namespace x86 = asmjit::x86;
using asmjit::Label;
using x86::CondCode, x86::Gp, x86::Mem, x86::Xmm;
using x86::eax, x86::ecx, x86::edx, x86::rcx, x86::rdx, x86::rdi, x86::rsi, x86::rsp, x86::xmm0, x86::xmm1;

inline constexpr Gp rax = x86::rax, activation_reg = x86::rbx, frame_reg = x86::rbp, fuel_reg = x86::r15;
inline Gp general_reg(Home home) { return x86::gpq(Gp::kIdSi + home); }
inline Xmm real_reg(Home home) { return x86::xmm(2 + home - general_homes); }
inline bool is_general(Home home) { return home < general_homes; }
inline bool is_real(Home home) { return home >= general_homes && home < all_homes; }

inline Mem word_at(const Gp& base, std::size_t offset) {
  return x86::qword_ptr(base, static_cast<std::int32_t>(offset));
}
inline Mem slot_at(const Gp& base, int index) { return x86::qword_ptr(base, 8 * index); }
inline Mem high_of(const Gp& object) { return x86::dword_ptr(object, 4); }  // vm::Object::high
inline Mem array_slot(const Gp& array, const Gp& index) { return x86::qword_ptr(array, index, 3, sizeof(vm::Array)); }
#define M31_ACTIVATION(member) word_at(activation_reg, offsetof(Activation, member))

class Assembly : public x86::Assembler, private asmjit::ErrorHandler {
 public:
  explicit Assembly(asmjit::Logger* logger);
  std::string_view bytes() const;  // empty after an error
  void load(Home home, const Mem& from) {
    is_general(home) ? mov(general_reg(home), from) : vmovsd(real_reg(home), from);
  }
  void store(const Mem& to, Home home) { is_general(home) ? mov(to, general_reg(home)) : vmovsd(to, real_reg(home)); }
  std::uintptr_t bits_of(const void* address) const { return logger() ? 0 : reinterpret_cast<std::uintptr_t>(address); }
  void mov_address(const Gp& to, const void* address) { mov(to, bits_of(address)); }
  void call_native(const void* function);  // with the Activation first, and the stack aligned

 private:
  void handleError(asmjit::Error error, const char*, asmjit::BaseEmitter*) override;

  asmjit::CodeHolder holder_;
  bool has_failed_ = false;
};

class Emitter {
 public:
  Emitter(const Function& function, asmjit::Logger* logger) : function_(function), code_(function.code), a_(logger) {}
  std::string_view emit(MachineCode& to);  // all of it but its memory

 private:
  // ---- emitter.cc: operands
  Home home(Reg reg) const { return node_->map.home_of(reg); }
  Mem memory(Reg reg) const;
  Gp general(Reg reg, const Gp& scratch);  // where its value is; in `scratch` unless it has such a home
  Xmm real(Reg reg, const Xmm& scratch);
  asmjit::Operand general_or_memory(Reg reg, const Gp& scratch);
  void copy_to(const Gp& to, Reg reg);
  void store(const Mem& to, Reg reg, const Gp& scratch);
  void put(Reg reg, Home home, const Gp& value);
  Gp result_general() const;  // where the result is best made, once nothing can go wrong
  Xmm result_real() const;
  void set_result(const Gp& value) { put(node_->result, node_->result_home, value); }
  void set_result(const Xmm& value);
  void set_result(const Mem& value);
  void copy_result(Reg from);
  void save_homes();
  void load_homes(std::uint32_t node, Home except = in_memory);
  Label label_of(std::uint32_t node);
  Label slow(std::uint32_t node);
  Label slow() { return slow(index_); }
  Label cold(std::function<void()> emit);  // behind the function
  void emit_node();

  // ---- emit_number.cc
  bool emit_integer();
  bool emit_real();
  void add_or_subtract();
  void divide();
  Gp divide_by_constant(Reg dividend, std::int32_t divisor, bool wants_rest);

  // ---- emit_control.cc
  bool emit_control();
  std::optional<CondCode> compare();
  CondCode compare_reals(Op plain, Reg left, Reg right);
  CondCode test_type(Reg boxed, const types::Type* type);
  void jump_if(std::optional<CondCode> condition);
  Label out_of_fuel();
  void advance_loop();
  void call();
  void find_callee();
  void copy_captures();
  void try_fast_path(const Label& done);
  void step();
  void go_on_at(std::span<const std::uint32_t> nodes, bool is_last);

  // ---- emit_value.cc
  bool emit_value();
  void find_set_types();
  void find_global(Reg global, const Label& absent);  // into rax; uses rcx
  void set_global();
  Gp without_flag(const Gp& object, std::uint64_t flag);  // else the slow path
  Gp unshared(const Gp& object) { return without_flag(object, vm::flag_shared); }
  Mem item(const Gp& list, Reg index);  // by rax and rcx; uses rdx
  void append();
  void share(Reg reg);
  void allocate(std::uint64_t header, int slots);  // into rax
  void make_fixed();

  const Function& function_;
  const code::FnCode& code_;
  Assembly a_;
  const Node* node_ = nullptr;
  std::uint32_t index_ = 0;
  std::vector<Label> labels_, slow_labels_;
  Label entry_, leave_;
  std::vector<std::pair<Label, std::function<void()>>> cold_;
  std::vector<const types::Type*> set_types_;
};

}  // namespace m31::jit
