// Covers the files and folders that the programs in a jail must not read.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {
namespace {

// A task in a hidden folder still needs a place for its own.
bool cover_with_empty_folder(const std::string& path, const char* task_folder) {
  constexpr unsigned long flags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
  const bool has_task = task_folder && std::string_view(task_folder).starts_with(path + "/");
  if (mount("hidden", path.c_str(), "tmpfs", flags | (has_task ? 0 : MS_RDONLY), "size=4k,mode=700") != 0) return false;
  if (!has_task) return true;
  std::error_code ignored;
  std::filesystem::create_directories(task_folder, ignored);
  return mount(nullptr, path.c_str(), nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY | flags, nullptr) == 0;
}

// Not even root can open a device on such a mount.
bool cover_with_closed_device(const std::string& path) {
  mount_attr closed{};
  closed.attr_set = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV;
  return mount("/dev/null", path.c_str(), nullptr, MS_BIND, nullptr) == 0 &&
         mount_setattr(AT_FDCWD, path.c_str(), 0, &closed, sizeof closed) == 0;
}

}  // namespace

std::optional<JailTrouble> hide_paths(JailTask task) {
  std::error_code ignored;
  const std::string here = std::filesystem::current_path(ignored).native() + "/";
  for (const std::string path : task.hidden) {
    struct stat status {};
    if (stat(path.c_str(), &status) != 0) continue;
    const bool is_covered =
        S_ISDIR(status.st_mode) ? cover_with_empty_folder(path, task.folder) : cover_with_closed_device(path);
    // The working folder would otherwise stay below the cover.
    if (!is_covered || (here.starts_with(path + "/") && chdir(path.c_str()) != 0))
      return JailTrouble{"hide " + path, errno};
  }
  return {};
}

}  // namespace m31::runtime
