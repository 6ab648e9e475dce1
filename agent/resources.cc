#include "agent/resources.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "runtime/base/machine/control_groups.h"

namespace m31::agent {
namespace {

// The agent itself, and the helper processes of each core, need about this much in addition to the data.
constexpr std::size_t process_overhead_bytes = std::size_t{64} << 20;

// Returns 0 if there is no number.
std::size_t number_in_variable(const char* name) {
  const char* const text = std::getenv(name);
  return text ? std::strtoul(text, nullptr, 10) : 0;
}

std::size_t limited(std::size_t value, std::size_t limit) { return limit > 0 ? std::min(value, limit) : value; }

// A container that exceeds its limit loses all of its processes.
std::size_t room_below(std::size_t limit_bytes, std::size_t cores) {
  return limit_bytes - std::min((cores + 1) * process_overhead_bytes, limit_bytes / 2);
}

}  // namespace

Resources usable_resources() {
  const runtime::ControlGroups groups;
  cpu_set_t usable;
  const std::size_t affine = ::sched_getaffinity(0, sizeof usable, &usable) == 0 ? CPU_COUNT(&usable) : 1;
  const std::size_t granted = number_in_variable("M31_AGENT_CORES");
  const std::size_t of_job = granted > 0 ? granted : number_in_variable("SLURM_CPUS_ON_NODE");
  const std::size_t cores = std::min<std::size_t>(of_job > 0 ? of_job : limited(affine, groups.cores()), 4096);

  const auto of_machine = static_cast<std::size_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  const std::size_t per_core_mb = number_in_variable("SLURM_MEM_PER_CPU");
  const std::size_t job_mb = per_core_mb > 0 ? per_core_mb * cores : number_in_variable("SLURM_MEM_PER_NODE");
  const std::size_t room = room_below(groups.memory_bytes(), cores);
  const std::size_t memory_bytes =
      job_mb > 0 ? std::min(job_mb, of_machine >> 20) << 20 : std::min(of_machine, room) / 2;
  const std::size_t granted_bytes = limited(memory_bytes, number_in_variable("M31_AGENT_MEMORY"));
  return {static_cast<unsigned>(cores), limited(granted_bytes, room)};
}

}  // namespace m31::agent
