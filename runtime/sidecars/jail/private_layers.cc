#include "runtime/sidecars/jail/private_layers.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

bool lies_below(const std::string& path, const std::string& folder) { return path.starts_with(folder + "/"); }

std::vector<std::string> mount_points() {
  std::vector<std::string> points;
  std::FILE* const table = std::fopen("/proc/self/mounts", "re");
  char point[4096];
  while (table && std::fscanf(table, "%*s %4095s%*[^\n]", point) == 1) points.emplace_back(point);
  if (table) std::fclose(table);
  return points;
}

// The changes are kept in the scratch folder, and count towards its size.
bool mount_layer(const std::string& folder, mode_t mode) {
  std::string changes = std::string(jail_scratch) + "/.layer-XXXXXX";
  if (folder.find_first_of(",:\\ ") != std::string::npos || !mkdtemp(changes.data())) return false;
  const std::string upper = changes + "/upper", work = changes + "/work";
  const std::string options = "lowerdir=" + folder + ",upperdir=" + upper + ",workdir=" + work + ",userxattr";
  return mkdir(upper.c_str(), 0700) == 0 && chmod(upper.c_str(), mode) == 0 && mkdir(work.c_str(), 0700) == 0 &&
         mount("layer", folder.c_str(), "overlay", MS_NOSUID | MS_NODEV, options.c_str()) == 0;
}

// A write to a project in that folder has to fail, as it does elsewhere, and must not just vanish.
bool keep_project_read_only(const fs::path& folder, const fs::path& task_folder) {
  const fs::path top = folder / *task_folder.lexically_relative(folder).begin();
  mount_attr read_only{};
  read_only.attr_set = MOUNT_ATTR_RDONLY;
  return mount(top.c_str(), top.c_str(), nullptr, MS_BIND, nullptr) == 0 &&
         mount_setattr(AT_FDCWD, top.c_str(), 0, &read_only, sizeof read_only) == 0;
}

// A layer would hide the mounts below its folder.
bool cover(const std::string& folder, mode_t mode, const std::string& task_folder) {
  for (const std::string& point : mount_points())
    if (lies_below(point, folder)) return false;
  if (!mount_layer(folder, mode)) return false;
  if (!lies_below(task_folder, folder) || keep_project_read_only(folder, task_folder)) return true;
  umount2(folder.c_str(), MNT_DETACH);
  return false;
}

std::string cache_folder() {
  const char *const cache = std::getenv("XDG_CACHE_HOME"), *const home = std::getenv("HOME");
  std::error_code missing;
  return fs::canonical(cache && *cache ? fs::path(cache) : fs::path(home ? home : "/") / ".cache", missing);
}

}  // namespace

std::vector<std::string> mount_private_layers(JailTask task) {
  std::vector<std::string> covered;
  if (!task.folder && !task.is_worker) return covered;
  // Only a task declares its results. Any other program could save one in /tmp, which must not just vanish.
  if (task.folder && cover("/tmp", 01777, task.folder)) covered.emplace_back("/tmp");
  const std::string cache = cache_folder();
  if (cache.empty())
    setenv("XDG_CACHE_HOME", jail_scratch, 1);
  else if (cover(cache, 0700, task.folder ? task.folder : ""))
    covered.push_back(cache);
  return covered;
}

LayerRefresher::LayerRefresher(JailTask task) {
  if (!task.folder && !task.is_worker) return;
  for (const std::string& folder : {std::string("/tmp"), cache_folder()})
    if (struct stat status{}; stat(folder.c_str(), &status) == 0) original_devices_[folder] = status.st_dev;
}

// Linux drops the cached names of a file system when it is reconfigured, even if no option changes.
void LayerRefresher::refresh() const {
  for (const auto& [folder, original_device] : original_devices_) {
    const int top = open(folder.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (top < 0) continue;
    struct stat status {};
    struct statfs kind {};
    const bool is_layer = fstat(top, &status) == 0 && status.st_dev != original_device && fstatfs(top, &kind) == 0 &&
                          kind.f_type == OVERLAYFS_SUPER_MAGIC;
    if (const int layer = is_layer ? fspick(top, "", FSPICK_EMPTY_PATH | FSPICK_CLOEXEC) : -1; layer >= 0) {
      fsconfig(layer, FSCONFIG_CMD_RECONFIGURE, nullptr, nullptr, 0);
      close(layer);
    }
    close(top);
  }
}

}  // namespace m31::runtime
