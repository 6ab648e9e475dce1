// ProcessGroup: finds out whether any process of a group is still running. The /bin/sh that leads a program's group may
// die of a signal at once, while the commands that it has started are cleaning up.
//
// One thread owns it.
#pragma once

#include <sys/types.h>

namespace m31::runtime {

class ProcessGroup {
 public:
  // The leader must not be reaped while this is in use, so that no other group can get its number.
  explicit ProcessGroup(pid_t leader) : group_(leader), known_member_(leader) {}
  // Zombies do not count, because in a container there may be no process that reaps them.
  bool is_running();

 private:
  bool is_running_member(pid_t process) const;

  const pid_t group_;
  pid_t known_member_;
};

}  // namespace m31::runtime
