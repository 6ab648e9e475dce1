#include "kernel/jit/jit.h"

#include <fmt/format.h>

#include <cstdlib>

#include "kernel/jit/emitter.h"

namespace m31::jit {

namespace {

std::atomic<Listener> compiled_listener{nullptr};

Mode mode_of_environment() {
  const char* set = std::getenv("M31_JIT");
  const std::string_view word = set ? set : "";
  return word == "off" ? Mode::off : word == "now" ? Mode::now : Mode::hot;
}

bool has_avx() { return __builtin_cpu_supports("avx"); }

std::unique_ptr<MachineCode> compile(const code::FnCode& code) {
  auto made = std::make_unique<MachineCode>();
  Function function(code);
  if (!has_avx() || !trampolines().enter || code_bytes() >= code_bytes_max || !lower(function) ||
      !allocate_registers(function))
    return made;
  Emitter emitter(function, nullptr);
  const std::string_view bytes = emitter.emit(*made);
  made->memory = CodeMemory(bytes);
  if (const Listener listener = compiled_listener.load(); listener && made->memory.begin())
    listener(code, made->memory.begin(), bytes.size());
  return made;
}

}  // namespace

Mode mode = mode_of_environment();

// Of several processors that compile one function at once, the first counts, and none waits.
const MachineCode* machine_code_of(const code::FnCode& code) try {
  code::Compiled* known = code.compiled.load(std::memory_order_acquire);
  if (!known) {
    std::unique_ptr<MachineCode> made = compile(code);
    if (code.compiled.compare_exchange_strong(known, made.get())) {
      code.entry.store(made->memory.begin(), std::memory_order_release);
      known = made.release();
    }
  }
  const auto* machine = static_cast<const MachineCode*>(known);
  return machine->memory.begin() ? machine : nullptr;
} catch (const std::bad_alloc&) {
  return nullptr;
}

std::string status() {
  if (mode == Mode::off) return "all is interpreted: M31_JIT is off";
  if (!has_avx()) return "all is interpreted: this processor has no AVX";
  if (!trampolines().enter) return "all is interpreted: the system refuses executable memory";
  return fmt::format("{} functions are compiled: {} KiB of at most {} MiB", mode == Mode::now ? "all" : "hot",
                     code_bytes() >> 10, code_bytes_max >> 20);
}

std::string dump(const code::FnCode& code) {
  Function function(code);
  if (!lower(function) || !allocate_registers(function))
    return "fn " + code.instance->name + ": too large to be compiled\n";
  asmjit::StringLogger logger;
  logger.setIndentation(asmjit::FormatIndentationGroup::kCode, 4);
  MachineCode unused;
  Emitter(function, &logger).emit(unused);
  return "fn " + code.instance->name + ":\n" + logger.data();
}

void tell_of_compiled(Listener listener) { compiled_listener.store(listener); }

}  // namespace m31::jit
