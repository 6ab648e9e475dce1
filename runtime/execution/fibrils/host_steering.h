// The operations by which a program decides where its fibrils run (docs/guides/steering.md).
#pragma once

#include <expected>
#include <memory>
#include <string_view>

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

class Processor;
class Slice;
struct FibrilRecord;

// sys.migrate and sys.anchor take a fibril and a node, which is "" to lift an anchor.
vm::HostStatus move_fibril(Processor& here, vm::HostCall& call, std::string_view operation);
void migrate(Processor& processor, FibrilRecord& fibril, std::string node, const Answer& answer);  // on its processor

// Makes the slice for sys.slice, whose last argument is a number of agents, a name or label, or a list of those.
std::expected<std::shared_ptr<Slice>, Failure> make_slice(const vm::HostCall& call);

// These are sys.newPolicy, sys.noPolicy, sys.setPlanner and sys.adoptPlan (share/m31/sys_steering.m31).
vm::HostStatus policy_operation(Processor& here, vm::HostCall& call, std::string_view operation);

// These are the operations of share/m31/sys_residents.m31 whose names begin with `resident.`.
vm::HostStatus resident_operation(Processor& here, vm::HostCall& call, std::string_view operation);

}  // namespace m31::runtime
