#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

HelperCommand command(const std::string& program, const Means& means) {
  return {{.path = program,
           .arguments = {"m31d", process_flag, std::to_string(means.cores), std::to_string(means.memory_bytes),
                         std::to_string(means.disk_bytes), means.reach, std::to_string(means.rights)},
           .environment = own_environment()},
          shell_fd};
}

}  // namespace m31::runtime::depot
