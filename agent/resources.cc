#include "agent/resources.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

namespace m31::agent {
namespace {

// These return 0 where there is no number, such as for the "max" of a control group without a limit.
std::size_t number_in_variable(const char* name) {
  const char* const text = std::getenv(name);
  return text ? std::strtoul(text, nullptr, 10) : 0;
}

std::size_t number_in_file(const char* path, unsigned position = 0) {
  std::ifstream file(path);
  std::size_t number = 0;
  for (unsigned i = 0; i <= position; ++i) file >> number;
  return file ? number : 0;
}

std::size_t limited(std::size_t value, std::size_t limit) { return limit > 0 ? std::min(value, limit) : value; }

// A container sees its own control group at the root. Its quota of processor time does not show in the affinity.
std::size_t cores_of_container() {
  constexpr const char* file = "/sys/fs/cgroup/cpu.max";
  const std::size_t quota = number_in_file(file), period = number_in_file(file, 1);
  return period > 0 ? (quota + period - 1) / period : 0;
}

}  // namespace

Resources usable_resources() {
  cpu_set_t usable;
  const std::size_t affine = ::sched_getaffinity(0, sizeof usable, &usable) == 0 ? CPU_COUNT(&usable) : 1;
  const std::size_t granted = number_in_variable("M31_AGENT_CORES");
  const std::size_t of_job = granted > 0 ? granted : number_in_variable("SLURM_CPUS_ON_NODE");
  const std::size_t cores = std::min<std::size_t>(of_job > 0 ? of_job : limited(affine, cores_of_container()), 4096);

  const auto of_machine = static_cast<std::size_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  const std::size_t per_core_mb = number_in_variable("SLURM_MEM_PER_CPU");
  const std::size_t job_mb = per_core_mb > 0 ? per_core_mb * cores : number_in_variable("SLURM_MEM_PER_NODE");
  const std::size_t memory_bytes = job_mb > 0 ? std::min(job_mb, of_machine >> 20) << 20 : of_machine / 2;
  const std::size_t granted_bytes = limited(memory_bytes, number_in_variable("M31_AGENT_MEMORY"));
  return {static_cast<unsigned>(cores), limited(granted_bytes, number_in_file("/sys/fs/cgroup/memory.max"))};
}

}  // namespace m31::agent
