// What a restart means for each operation of the host, apart from the writes that a checkpoint applies itself.
#pragma once

#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

enum class OperationKind : std::uint8_t {
  repeatable,    // It changes nothing, or only prints, so it is simply made again.
  download,      // It is repeatable, and its result is often large, and goes to native functions that cannot be saved.
  opens_stream,  // It is repeatable, and its result may go to native functions that cannot be saved for a long time.
  internal,      // It changes another fibril or a sandbox, which have to be saved together with the caller.
  idempotent,    // It waits for a checkpoint, and is made again after a restart, with the same arguments.
  at_most_once,  // It waits for a checkpoint, and raises Unknown after a restart.
};

OperationKind kind_of_operation(std::string_view name, const vm::HostCall& call);
// Returns whether it uses the files or the programs of the machine on which the session runs.
bool uses_own_machine(std::string_view name);

}  // namespace m31::runtime
