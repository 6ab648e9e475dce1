#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

HelperCommand command(const std::string& program, const Means& means) {
  return {{.path = program,
           .arguments = {"m31d", process_flag, std::to_string(means.cores), std::to_string(means.memory_bytes),
                         std::to_string(means.disk_bytes), means.reach, std::to_string(means.rights)},
           .environment = own_environment()},
          shell_fd};
}

void pass_inlets(std::span<const Fd> inlets, std::map<int, int>& descriptors) {
  for (int number = inlet_fd; const Fd& inlet : inlets) descriptors[number++] = inlet.get();
}

}  // namespace m31::runtime::depot
