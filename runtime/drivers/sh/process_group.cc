#include "runtime/drivers/sh/process_group.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <string>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

bool ProcessGroup::is_running_member(pid_t process) const {
  if (process <= 0 || ::getpgid(process) != group_) return false;
  const Fd file(::open(("/proc/" + std::to_string(process) + "/stat").c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 64> start{};
  if (::read(file.get(), start.data(), start.size() - 1) <= 0) return false;
  // The state follows the name, which may itself contain parentheses.
  const std::string_view line = start.data();
  return !line.substr(line.rfind(')') + 1).starts_with(" Z");
}

bool ProcessGroup::is_running() {
  if (is_running_member(known_member_)) return true;
  const std::unique_ptr<DIR, int (*)(DIR*)> processes(::opendir("/proc"), ::closedir);
  while (const dirent* const entry = processes ? ::readdir(processes.get()) : nullptr) {
    known_member_ = static_cast<pid_t>(std::strtol(entry->d_name, nullptr, 10));
    if (is_running_member(known_member_)) return true;
  }
  return false;
}

}  // namespace m31::runtime
