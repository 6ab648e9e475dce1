// Takes the place of all other sources of this folder in a build that cannot generate machine code.
#include "kernel/jit/driver.h"
#include "kernel/jit/jit.h"

namespace m31::jit {

Mode mode = Mode::off;

std::string status() {
#if defined(__x86_64__)
  return "all is interpreted: this program was built without AsmJit";
#else
  return "all is interpreted: machine code is generated only for x86-64";
#endif
}

std::size_t code_bytes() { return 0; }

std::string dump(const code::FnCode& code) { return "fn " + code.instance->name + ": " + status() + "\n"; }

void tell_of_compiled(Listener) {}

std::optional<vm::RunStatus> run(vm::Fibril&, vm::Fuel&) { return std::nullopt; }

}  // namespace m31::jit
