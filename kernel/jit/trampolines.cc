// The ways between C++ and machine code.
#include "kernel/jit/emitter.h"

namespace m31::jit {

namespace {

Mem saved_home(Home home) { return M31_ACTIVATION(homes).cloneAdjusted(std::int64_t{8} * home); }

Trampolines make_trampolines() {
  const Gp callee_saved[] = {x86::rbx, x86::rbp, x86::r12, x86::r13, x86::r14, x86::r15};
  Assembly a(nullptr);
  const Label resume = a.newLabel(), leave = a.newLabel(), done = a.newLabel();
  for (const Gp& each : callee_saved) a.push(each);
  a.mov(activation_reg, rdi);
  a.mov(M31_ACTIVATION(entry_sp), rsp);
  a.mov(rax, rsi);
  a.call(resume);
  a.mov(M31_ACTIVATION(result), rax);
  a.mov(M31_ACTIVATION(frame), frame_reg);
  a.mov(eax, 1);
  a.bind(done);
  a.mov(M31_ACTIVATION(fuel.left), fuel_reg);
  for (std::size_t i = std::size(callee_saved); i-- > 0;) a.pop(callee_saved[i]);
  a.ret();

  const std::size_t leave_offset = a.offset();
  a.bind(leave);
  a.mov(rsp, M31_ACTIVATION(entry_sp));
  a.xor_(eax, eax);
  a.jmp(done);

  const std::size_t slow_offset = a.offset();
  for (Home home = 0; home < all_homes; ++home) a.store(saved_home(home), home);
  a.mov(M31_ACTIVATION(frame), frame_reg);
  a.mov(M31_ACTIVATION(fuel.left), fuel_reg);
  a.mov(rsi, rcx);
  a.mov(edx, eax);
  a.call_native(reinterpret_cast<const void*>(take_slow_path));
  a.bind(resume);
  a.mov(fuel_reg, M31_ACTIVATION(fuel.left));
  a.test(rax, rax);
  a.jz(leave);
  a.mov(frame_reg, M31_ACTIVATION(frame));
  for (Home home = 0; home < all_homes; ++home) a.load(home, saved_home(home));
  a.jmp(rax);

  static const CodeMemory* const memory = new CodeMemory(a.bytes());  // other threads may run while the process ends
  char* begin = const_cast<char*>(memory->begin());
  if (!begin) return {};
  return {reinterpret_cast<decltype(Trampolines::enter)>(begin), begin + slow_offset, begin + leave_offset};
}

}  // namespace

const Trampolines& trampolines() {
  static const Trampolines made = make_trampolines();
  return made;
}

}  // namespace m31::jit
