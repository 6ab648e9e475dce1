// The operations by which a program decides where its fibrils run (docs/steering.md).
#pragma once

#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

class Processor;

// sys.migrate and sys.anchor take a fibril and a node, which is "" to lift an anchor.
vm::HostStatus move_fibril(Processor& here, vm::HostCall& call, std::string_view operation);

}  // namespace m31::runtime
