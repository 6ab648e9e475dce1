#include "runtime/sidecars/jail/meter.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "kernel/base/strings.h"
#include "runtime/base/machine/small_file.h"

namespace m31::runtime {
namespace {

// Empty when the process has gone meanwhile.
std::string read_of(pid_t process, const char* name) {
  return std::string(SmallFile(("/proc/" + std::to_string(process) + "/" + name).c_str()).text());
}

std::vector<pid_t> processes() {
  std::vector<pid_t> found;
  DIR* folder = opendir("/proc");
  if (!folder) return found;
  while (const dirent* entry = readdir(folder))
    if (const auto number = whole_number<pid_t>(entry->d_name)) found.push_back(*number);
  closedir(folder);
  return found;
}

struct Times {
  std::uint64_t own_ticks = 0, waited_for_ticks = 0, began = 0;
};

Times times_of(pid_t process) {
  const std::string text = read_of(process, "stat");
  const std::size_t name_end = text.rfind(')');  // a name may hold anything
  Times times;
  unsigned long long user = 0, system = 0, waited_user = 0, waited_system = 0, began = 0;
  if (name_end == text.npos ||
      // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): Linux has printed these numbers
      sscanf(text.c_str() + name_end + 1,
             " %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu %llu %llu %*d %*d %*d %*d %llu", &user, &system,
             &waited_user, &waited_system, &began) != 5)
    return times;
  const bool is_ours = process == 1;  // who measures is no program's doing
  return {is_ours ? 0 : user + system, waited_user + waited_system, began};
}

// Of lines such as "RssAnon:     120 kB", added up.
std::uint64_t bytes_in(const std::string& text, std::initializer_list<const char*> names) {
  std::uint64_t kilobytes = 0;
  for (const char* name : names)
    if (const std::size_t at = text.find(name); at != text.npos)
      kilobytes += strtoull(text.c_str() + at + strlen(name), nullptr, 10);
  return kilobytes << 10;
}

std::uint64_t scratch_bytes() {
  using Status = struct statvfs;
  Status scratch{};
  if (statvfs(jail_scratch, &scratch) != 0) return 0;
  return static_cast<std::uint64_t>(scratch.f_blocks - scratch.f_bfree) * scratch.f_frsize;
}

}  // namespace

JailUse Meter::look() {
  const std::vector<pid_t> all = processes();
  std::map<Process, std::uint64_t> seen;
  std::uint64_t living_ticks = 0, memory_bytes = scratch_bytes();
  for (const pid_t process : all) {
    const Times times = times_of(process);
    const Process key{process, times.began};
    const auto before = seen_ticks_.find(key);
    const std::uint64_t known_ticks = before == seen_ticks_.end() ? 0 : before->second;
    total_ticks_ += std::max(times.own_ticks, known_ticks) - known_ticks;
    seen[key] = std::max(times.own_ticks, known_ticks);
    living_ticks += times.own_ticks + times.waited_for_ticks;
    memory_bytes += bytes_in(read_of(process, "status"), {"\nRssAnon:", "\nRssShmem:"});
  }
  seen_ticks_ = std::move(seen);
  most_ticks_ = std::max({most_ticks_, living_ticks, total_ticks_});
  if (memory_bytes > memory_bytes_max_) {
    memory_bytes = scratch_bytes();
    for (const pid_t process : all)
      memory_bytes += bytes_in(read_of(process, "smaps_rollup"), {"\nPss_Anon:", "\nPss_Shmem:"});
  }
  const auto ticks_per_s = static_cast<std::uint64_t>(sysconf(_SC_CLK_TCK));
  return {most_ticks_ * (1'000'000'000 / ticks_per_s), memory_bytes};
}

}  // namespace m31::runtime
