#include "runtime/base/machine/control_groups.h"

#include <algorithm>
#include <ranges>

#include "runtime/base/machine/small_file.h"

namespace m31::runtime {
namespace {

std::uint64_t number_in_group(const std::string& folder, const char* file, std::string_view name = {}) {
  return SmallFile((folder + file).c_str()).number(name);
}

std::uint64_t memory_limit_in(const std::string& folder, bool is_unified) {
  const std::uint64_t bytes = number_in_group(folder, is_unified ? "/memory.max" : "/memory.limit_in_bytes");
  // The first version of cgroups writes "no limit" as a huge number.
  return bytes >= unknown_amount / 4 ? unknown_amount : bytes;
}

std::uint64_t free_memory_in(const std::string& folder, bool is_unified) {
  const std::uint64_t limit = memory_limit_in(folder, is_unified);
  if (limit == unknown_amount) return unknown_amount;
  const std::uint64_t used = number_in_group(folder, is_unified ? "/memory.current" : "/memory.usage_in_bytes");
  const std::uint64_t cached =
      number_in_group(folder, "/memory.stat", is_unified ? "\ninactive_file" : "\ntotal_inactive_file");
  const std::uint64_t needed = cached == unknown_amount ? used : used - std::min(used, cached);
  return limit - std::min(limit, needed);
}

std::uint64_t core_limit_in(const std::string& folder, bool is_unified) {
  const std::uint64_t quota = number_in_group(folder, is_unified ? "/cpu.max" : "/cpu.cfs_quota_us");
  if (quota == unknown_amount) return unknown_amount;
  const std::uint64_t period =
      is_unified ? number_in_group(folder, "/cpu.max", " ") : number_in_group(folder, "/cpu.cfs_period_us");
  return period == 0 || period == unknown_amount ? unknown_amount : (quota + period - 1) / period;
}

}  // namespace

ControlGroups::ControlGroups(const std::string& root)
    : memory_(hierarchy_of(root, "memory")), cpu_(hierarchy_of(root, "cpu")) {}

// Each line is ID:CONTROLLERS:PATH, and the line of the unified hierarchy names no controller.
auto ControlGroups::hierarchy_of(const std::string& root, std::string_view controller) -> Hierarchy {
  const SmallFile own((root + "/proc/self/cgroup").c_str());
  Hierarchy found;
  for (const auto part : std::views::split(own.text(), '\n')) {
    const std::string_view line(part.begin(), part.end());
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string_view::npos) continue;
    const std::string controllers(line.substr(first + 1, second - first - 1)), path(line.substr(second + 1));
    if (controllers.empty()) found = {root + "/sys/fs/cgroup", path, true};
    if (("," + controllers + ",").contains("," + std::string(controller) + ","))
      return {root + "/sys/fs/cgroup/" + std::string(controller), path, false};
  }
  return found;
}

std::uint64_t ControlGroups::Hierarchy::least(std::uint64_t (*limit_in)(const std::string&, bool)) const {
  std::uint64_t found = unknown_amount;
  for (std::string at = path; !mount.empty(); at.resize(at.rfind('/'))) {
    found = std::min(found, limit_in(mount + at, is_unified));
    if (!at.contains('/')) break;
  }
  return found;
}

std::uint64_t ControlGroups::memory_bytes() const { return memory_.least(memory_limit_in); }
std::uint64_t ControlGroups::free_memory_bytes() const { return memory_.least(free_memory_in); }
std::uint64_t ControlGroups::cores() const { return cpu_.least(core_limit_in); }

}  // namespace m31::runtime
