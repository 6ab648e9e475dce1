#include "runtime/sidecars/jail/namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <net/if.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>

#include "runtime/sidecars/jail/jail_report.h"
#include "runtime/sidecars/jail/private_layers.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t scratch_bytes_max = std::uint64_t{1} << 30;
constexpr rlim_t data_bytes_max = rlim_t{4} << 30, file_bytes_max = rlim_t{1} << 30;
constexpr rlim_t processes_max = 512, descriptors_max = 4096, processor_time_s_max = 3600;

constexpr const char* devices[] = {"null", "zero", "full", "random", "urandom", "tty"};

std::optional<JailTrouble> trouble(std::string what) { return JailTrouble{std::move(what), errno}; }

bool write_file(const char* path, const std::string& text) {
  const int fd = open(path, O_WRONLY | O_CLOEXEC);
  const bool done = fd >= 0 && write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const int error = errno;
  if (fd >= 0) close(fd);
  errno = error;
  return done;
}

// Below `path`, all of it: also what is mounted there.
bool set_recursively(const char* path, std::uint64_t attributes) {
  mount_attr change{};
  change.attr_set = attributes;
  return mount_setattr(AT_FDCWD, path, AT_RECURSIVE, &change, sizeof change) == 0;
}

// A read-only mount does not keep anybody from writing to a device, or from opening one that should not be seen: so /dev is made anew.
std::optional<JailTrouble> make_files_read_only(std::uint64_t scratch_bytes, JailTask task, std::vector<std::string>& writable_folders) {
  const char* const task_folder = task.folder;
  if (mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) return trouble("make its mounts private");
  int kept[std::size(devices)];
  for (std::size_t i = 0; i < std::size(devices); ++i)
    kept[i] = open_tree(AT_FDCWD, (std::string("/dev/") + devices[i]).c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  const int writable = task_folder ? open_tree(AT_FDCWD, task_folder, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC) : -1;
  if (!set_recursively("/", MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV)) return trouble("make files read-only");
  if (mount("dev", "/dev", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "size=64k,nr_inodes=64,mode=755") != 0) return trouble("mount /dev");
  for (std::size_t i = 0; i < std::size(devices); ++i) {
    if (kept[i] < 0) continue;                            // the machine has none such
    const std::string path = std::string("/dev/") + devices[i];
    close(open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    if (move_mount(kept[i], "", AT_FDCWD, path.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0) return trouble("mount " + path);
    close(kept[i]);
  }
  for (auto [from, to] : {std::pair("/proc/self/fd", "/dev/fd"), std::pair("/proc/self/fd/0", "/dev/stdin"), std::pair("/proc/self/fd/1", "/dev/stdout"),
                          std::pair("/proc/self/fd/2", "/dev/stderr")})
    if (symlink(from, to) != 0) return trouble(std::string("make ") + to);
  const std::string scratch_options = "size=" + std::to_string(scratch_bytes) + ",nr_inodes=65536,mode=1777";
  if (mkdir(jail_scratch, 0755) != 0 || mount("scratch", jail_scratch, "tmpfs", MS_NOSUID | MS_NODEV, scratch_options.c_str()) != 0)
    return trouble(std::string("mount ") + jail_scratch);
  mount_attr read_only{};
  read_only.attr_set = MOUNT_ATTR_RDONLY;
  if (mount_setattr(AT_FDCWD, "/dev", 0, &read_only, sizeof read_only) != 0) return trouble("make /dev read-only");
  if (mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) != 0) return trouble(jail_step_proc);
  // Of root RLIMIT_NPROC says nothing; newer kernels (6.14) have this for each jail.
  write_file("/proc/sys/kernel/pid_max", std::to_string(processes_max));
  if (mount_setattr(AT_FDCWD, "/proc", 0, &read_only, sizeof read_only) != 0) return trouble("make /proc read-only");
  writable_folders = mount_private_layers(task);
  // A layer would not show the covers below it, and the inputs of a task have to inherit them.
  if (auto failed = hide_paths(task)) return failed;
  if (task_folder) writable_folders.emplace_back(task_folder);
  // Before this point, an input in /proc or /dev would be that of the machine.
  return task_folder ? mount_task_folder(writable, task_folder) : std::nullopt;
}

// Most programs do not need it, so a failure is ignored.
void start_loopback() {
  const int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  ifreq request{};
  memcpy(request.ifr_name, "lo", sizeof "lo");
  request.ifr_flags = IFF_UP;
  ioctl(any, SIOCSIFFLAGS, &request);
  close(any);
}

void limit(int resource, rlim_t value) {
  rlimit bound{};
  getrlimit(static_cast<__rlimit_resource>(resource), &bound);
  bound.rlim_max = std::min(bound.rlim_max, value);
  bound.rlim_cur = std::min(bound.rlim_cur, bound.rlim_max);
  setrlimit(static_cast<__rlimit_resource>(resource), &bound);
}

void set_limits(std::uint64_t memory_bytes, JailTask task) {
  limit(RLIMIT_CORE, 0);
  if (memory_bytes > 0) limit(RLIMIT_DATA, memory_bytes);
  if (task.memory_bytes > 0) limit(RLIMIT_DATA, task.memory_bytes);
  if (!task.folder && !task.is_worker) {
    limit(RLIMIT_DATA, data_bytes_max);
    limit(RLIMIT_FSIZE, file_bytes_max);
    limit(RLIMIT_CPU, processor_time_s_max);
  }
  limit(RLIMIT_NOFILE, descriptors_max);
  limit(RLIMIT_NPROC, processes_max);
  limit(RLIMIT_MEMLOCK, 0);
}

// Whoever has been root has no rights left but, outside of a user namespace, to read any file.
bool give_up_rights(bool reads_all) {
  for (unsigned capability = 0; prctl(PR_CAPBSET_READ, capability, 0, 0, 0) >= 0; ++capability)   // until the kernel knows no more
    if (!(reads_all && capability == CAP_DAC_READ_SEARCH) && prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) != 0) return false;
  __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct rights[2]{};
  if (reads_all) rights[0].effective = rights[0].permitted = 1u << CAP_DAC_READ_SEARCH;
  return syscall(SYS_capset, &head, rights) == 0;
}

bool is_in_own_user_namespace = false;

}  // namespace

std::optional<JailTrouble> leave_namespaces() {
  constexpr int apart = CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS;
  if (unshare(apart) == 0) return {};
  const std::string uid = std::to_string(geteuid()), gid = std::to_string(getegid());
  if (unshare(CLONE_NEWUSER | apart) != 0) return trouble(jail_step_namespaces);
  is_in_own_user_namespace = true;
  if (!write_file("/proc/self/setgroups", "deny") || !write_file("/proc/self/uid_map", uid + " " + uid + " 1") ||
      !write_file("/proc/self/gid_map", gid + " " + gid + " 1"))
    return trouble("map its user and group IDs");
  return {};
}

std::optional<JailTrouble> confine_jail(std::uint64_t memory_bytes, JailTask task) {
  std::vector<std::string> writable_folders;
  if (auto failed = make_files_read_only(memory_bytes == 0 ? scratch_bytes_max : std::min(scratch_bytes_max, memory_bytes), task, writable_folders)) return failed;
  start_loopback();
  set_limits(memory_bytes, task);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return trouble("refuse new privileges");
  if (!give_up_rights(geteuid() == 0 && !is_in_own_user_namespace)) return trouble("drop its privileges");
  if (const int error = refuse_writes_elsewhere(writable_folders)) return JailTrouble{"refuse writes", error};
  if (const int error = refuse_calls_that_reach_out(memory_bytes != 0 && memory_bytes < jail_memory_unlimited)) return JailTrouble{"filter system calls", error};
  return {};
}

}  // namespace m31::runtime
