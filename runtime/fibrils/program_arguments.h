// Reads the arguments of the operations that start an external program (share/m31/sh.m31).
#pragma once

#include <expected>

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

ProgramOptions program_options_of(const vm::HostCall& call);

}  // namespace m31::runtime
