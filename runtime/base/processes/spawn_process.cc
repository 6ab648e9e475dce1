#include "runtime/base/processes/spawn_process.h"

#include <signal.h>

namespace m31::runtime {

int spawn_process(pid_t& pid, const char* path, posix_spawn_file_actions_t& actions, char* const arguments[], char* const environment[],
                  int close_from, bool leads_session) {
  posix_spawn_file_actions_addclosefrom_np(&actions, close_from);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (leads_session ? POSIX_SPAWN_SETSID : POSIX_SPAWN_SETPGROUP));
  const int error = posix_spawn(&pid, path, &actions, &attributes, arguments, environment);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  return error;
}

}  // namespace m31::runtime
