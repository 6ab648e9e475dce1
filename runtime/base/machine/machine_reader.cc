#include "runtime/base/machine/machine_reader.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <condition_variable>
#include <cstdlib>
#include <set>
#include <system_error>
#include <utility>

#include "runtime/base/io/blocking_pool.h"
#include "runtime/base/machine/small_file.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds disks_awaited_for{100}, disks_fresh_for{1000};

std::uint64_t or_zero(std::uint64_t amount) { return amount == unknown_amount ? 0 : amount; }

std::optional<bool> is_rotating_disk(dev_t device) {
  // A partition has no queue, but its disk is the folder above it.
  for (const char* queue : {"queue", "../queue"}) {
    const std::string path = fmt::format("/sys/dev/block/{}:{}/{}/rotational", major(device), minor(device), queue);
    if (const std::uint64_t flag = SmallFile(path.c_str()).number(); flag != unknown_amount) return flag != 0;
  }
  return std::nullopt;
}

std::vector<DiskFacts> read_disks(const std::vector<std::string>& directories) {
  std::vector<DiskFacts> disks;
  std::set<dev_t> devices;
  for (std::string path : directories) {
    struct stat status {};
    struct statvfs space {};
    // The store may not have been created yet.
    while (::stat(path.c_str(), &status) != 0 && path.contains('/') && path != "/")
      path.resize(std::max<std::size_t>(path.rfind('/'), 1));
    if (::statvfs(path.c_str(), &space) != 0 || !devices.insert(status.st_dev).second) continue;
    disks.push_back({path, space.f_blocks * space.f_frsize, std::min(space.f_bavail, space.f_blocks) * space.f_frsize,
                     is_rotating_disk(status.st_dev)});
  }
  return disks;
}

}  // namespace

struct MachineReader::Disks {
  std::vector<std::string> directories;
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<DiskFacts> last;
  std::chrono::steady_clock::time_point fresh_until;
  bool is_reading = false, has_begun = false;
};

MachineReader::MachineReader(std::string store_directory, std::string root)
    : root_(std::move(root)), groups_(root_), disks_(std::make_shared<Disks>()) {
  const char* const home = std::getenv("HOME");
  const char* const data = std::getenv("XDG_DATA_HOME");
  disks_->directories = {home && *home ? home : "/"};
  if (store_directory.empty() && data) store_directory = data;
  if (!store_directory.empty()) disks_->directories.push_back(std::move(store_directory));
}

void MachineReader::read_processors() {
  const std::string system = root_ + "/sys/devices/system";
  processors_.cpu = SmallFile((root_ + "/proc/cpuinfo").c_str()).value("model name");
  cpu_set_t usable;
  if (::sched_getaffinity(0, sizeof usable, &usable) != 0) return;
  std::set<std::uint64_t> cores;
  int first = -1;
  for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (!CPU_ISSET(cpu, &usable)) continue;
    if (first < 0) first = cpu;
    const std::string siblings = fmt::format("{}/cpu/cpu{}/topology/thread_siblings_list", system, cpu);
    cores.insert(std::min<std::uint64_t>(SmallFile(siblings.c_str()).number(), cpu));
  }
  processors_.cores = static_cast<std::uint32_t>(cores.size());
  processors_.threads = static_cast<std::uint32_t>(CPU_COUNT(&usable));
  while (::access(fmt::format("{}/node/node{}", system, processors_.numa_nodes).c_str(), F_OK) == 0)
    ++processors_.numa_nodes;
  for (int index = 0;; ++index) {
    const auto file = [&](const char* name) {
      return SmallFile(fmt::format("{}/cpu/cpu{}/cache/index{}/{}", system, first, index, name).c_str());
    };
    const std::uint64_t level = file("level").number();
    if (level > 3) break;
    if (file("type").value() == "Instruction") continue;
    (level <= 1   ? processors_.l1_bytes
     : level == 2 ? processors_.l2_bytes
                  : processors_.l3_bytes) = 1024 * or_zero(file("size").number());
  }
}

MachineFacts MachineReader::read(bool waits_for_disks) {
  std::call_once(has_read_processors_, [this] { read_processors(); });
  MachineFacts facts = processors_;
  facts.threads = static_cast<std::uint32_t>(std::min<std::uint64_t>(facts.threads, groups_.cores()));
  facts.cores = std::min(facts.cores, facts.threads);
  const SmallFile memory((root_ + "/proc/meminfo").c_str()), load((root_ + "/proc/loadavg").c_str());
  facts.memory_bytes = std::min(1024 * or_zero(memory.number("MemTotal")), groups_.memory_bytes());
  facts.free_bytes =
      std::min({1024 * or_zero(memory.number("MemAvailable")), groups_.free_memory_bytes(), facts.memory_bytes});
  facts.load_hundredths = static_cast<std::uint32_t>(100 * or_zero(load.number()) + or_zero(load.number(".")));

  facts.disks = disks(waits_for_disks);
  return facts;
}

std::vector<DiskFacts> MachineReader::disks(bool waits) {
  std::unique_lock lock(disks_->mutex);
  const auto now = std::chrono::steady_clock::now();
  if (disks_->is_reading || (!waits && now < disks_->fresh_until)) return disks_->last;
  try {
    start_quiet_thread([disks = disks_] {
      std::vector<DiskFacts> found = read_disks(disks->directories);
      const std::lock_guard writing(disks->mutex);
      disks->last = std::move(found);
      disks->is_reading = false;
      disks->changed.notify_all();
    }).detach();
  } catch (const std::system_error&) {
    return disks_->last;  // An agent must go on when its user has run out of threads.
  }
  disks_->is_reading = true;
  disks_->fresh_until = now + disks_fresh_for;
  // ThreadSanitizer only understands a wait by the system's clock.
  if (!std::exchange(disks_->has_begun, true) || waits)
    disks_->changed.wait_until(lock, std::chrono::system_clock::now() + disks_awaited_for,
                               [this] { return !disks_->is_reading; });
  return disks_->last;
}

}  // namespace m31::runtime
