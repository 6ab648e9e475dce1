// The compiler of hot functions to x86-64 (README.md). Thread: any.
#pragma once

#include <cstddef>
#include <string>

#include "kernel/code/code.h"

namespace m31::jit {

enum class Mode : std::uint8_t { off, hot, now };  // now: every function from its first instruction on, for tests

extern Mode mode;  // from $M31_JIT; changed only while no fibril runs

std::string status();  // a sentence for `:info`
std::size_t code_bytes();
std::string dump(const code::FnCode& code);  // --dump=asm; addresses are written as 0

using Listener = void (*)(const code::FnCode& code, const void* begin, std::size_t bytes);
void tell_of_compiled(Listener listener);

}  // namespace m31::jit
