#include "runtime/base/processes/spawn_process.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include <algorithm>

#include "runtime/base/io/fd.h"

namespace m31::runtime {
namespace {

std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers(words.size() + 1);
  for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = const_cast<char*>(words[i].c_str());
  return pointers;
}

// Returns 0 or an errno. A descriptor that an earlier action would overwrite is first copied to a higher number.
int add_descriptors(const std::map<int, int>& wanted, posix_spawn_file_actions_t& actions, std::vector<Fd>& copies) {
  const int end = std::max(STDERR_FILENO, wanted.empty() ? 0 : wanted.rbegin()->first) + 1;
  for (int number = 0; number < end; ++number) {
    int fd = wanted.contains(number) ? wanted.at(number) : -1;
    if (fd >= 0 && fd < number && (fd = copies.emplace_back(::fcntl(fd, F_DUPFD_CLOEXEC, end)).get()) < 0) return errno;
    if (fd >= 0) posix_spawn_file_actions_adddup2(&actions, fd, number);
    else if (number <= STDERR_FILENO) posix_spawn_file_actions_addopen(&actions, number, "/dev/null", O_RDWR, 0);
    else posix_spawn_file_actions_addclose(&actions, number);
  }
  return posix_spawn_file_actions_addclosefrom_np(&actions, end);
}

}  // namespace

std::expected<pid_t, int> spawn_process(const ProcessCommand& command) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  std::vector<Fd> copies;
  int error = add_descriptors(command.descriptors, actions, copies);
  if (!command.folder.empty()) posix_spawn_file_actions_addchdir_np(&actions, command.folder.c_str());
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (command.leads_session ? POSIX_SPAWN_SETSID : POSIX_SPAWN_SETPGROUP));
  pid_t pid = 0;
  if (!error) error = posix_spawn(&pid, command.path.c_str(), &actions, &attributes, pointers_to(command.arguments).data(), pointers_to(command.environment).data());
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (error) return std::unexpected(error);
  return pid;
}

std::vector<std::string> own_environment() {
  std::vector<std::string> settings;
  for (char** each = environ; *each; ++each) settings.emplace_back(*each);
  return settings;
}

std::string ending_text(int wait_status) {
  return WIFSIGNALED(wait_status) ? "was killed by signal " + std::to_string(WTERMSIG(wait_status))
                                  : "ended with status " + std::to_string(WEXITSTATUS(wait_status));
}

}  // namespace m31::runtime
