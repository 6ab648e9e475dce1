// The operations of `sh.task` that need no driver (share/m31/sh_tasks.m31).
#pragma once

#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

vm::HostStatus task_operation(vm::HostCall& call, std::string_view name);

}  // namespace m31::runtime
