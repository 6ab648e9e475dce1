// The operations behind `net.get` and aliases that the processor answers itself (share/m31/net.m31).
#pragma once

#include <optional>
#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

class Processor;

// Returns nothing for the operations of a server, which the driver `net` has.
std::optional<vm::HostStatus> name_operation(vm::HostCall& call, std::string_view operation);
// sys.existed(kind, number) says whether a channel or sandbox was ever made, and whether a stream or program is held.
vm::HostStatus ask_whether_existed(Processor& here, vm::HostCall& call);

}  // namespace m31::runtime
