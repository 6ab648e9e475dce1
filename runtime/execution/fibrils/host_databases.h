// The operations of share/m31/db.m31, which start m31-db (runtime/sidecars/plugins/db/request.h). The arguments of
// `db.read` and `db.write` end in a job, its arguments, a password and an address. The last two may be secrets.
#pragma once

#include <expected>
#include <optional>

#include "kernel/vm/host.h"
#include "runtime/base/addresses/database_address.h"
#include "runtime/drivers/sh/sh_program.h"

namespace m31::runtime {

// Returns nothing if the address is a secret, or is not valid.
std::optional<DatabaseAddress> plain_address_of(const vm::HostCall& call);
std::expected<ShCommand, Failure> database_command_of(const vm::HostCall& call);

}  // namespace m31::runtime
