// The operations of `sys` that report on machines, work and spans (share/m31/sys_rows.m31).
#pragma once

#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

class Processor;

vm::HostStatus observe(Processor& here, vm::HostCall& call, std::string_view name);

}  // namespace m31::runtime
