// Reads the arguments of the operations that start an external program (share/m31/sh.m31).
#pragma once

#include <expected>

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

// The options are optional, and come before the last argument.
bool is_program_options(const types::Type* argument);
std::expected<ProgramOptions, Failure> program_options_of(const vm::HostCall& call);

}  // namespace m31::runtime
