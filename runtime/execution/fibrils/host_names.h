// The operations behind `net.get` and aliases that the processor answers itself (share/m31/net.m31).
#pragma once

#include <optional>
#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

class Processor;
class Sandbox;

// Returns nothing for the operations of a server, which the driver `net` has.
std::optional<vm::HostStatus> name_operation(vm::HostCall& call, std::string_view operation);
// sys.existed(kind, number) says whether a channel or sandbox was ever made, and whether a stream or program is held.
vm::HostStatus ask_whether_existed(Processor& here, vm::HostCall& call);
// Returns why code in this sandbox, which may be null, cannot use an operation of servers or services, or else "".
std::string_view refusal_of_network(const Sandbox* sandbox, std::string_view operation);

}  // namespace m31::runtime
