// Makes the folder of a task writable in its jail, and its inputs visible there as read-only files.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {
namespace {

// Many programs, such as gzip and tar, do not treat a link like its file.
bool replace_link_by_mount(const std::filesystem::path& link) {
  const int source = open_tree(AT_FDCWD, link.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
  if (source < 0) return false;
  struct stat status {};
  mount_attr read_only{};
  read_only.attr_set = MOUNT_ATTR_RDONLY;
  if (mount_setattr(source, "", AT_EMPTY_PATH, &read_only, sizeof read_only) != 0) return false;
  if (fstat(source, &status) != 0 || unlink(link.c_str()) != 0) return false;
  const bool has_place =
      S_ISDIR(status.st_mode) ? mkdir(link.c_str(), 0700) == 0 : close(creat(link.c_str(), 0600)) == 0;
  if (!has_place || move_mount(source, "", AT_FDCWD, link.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0) return false;
  close(source);
  return true;
}

}  // namespace

std::optional<JailTrouble> mount_task_folder(int writable_mount, const char* folder) {
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;
  if (move_mount(writable_mount, "", AT_FDCWD, folder, MOVE_MOUNT_F_EMPTY_PATH) != 0 ||
      mount_setattr(AT_FDCWD, folder, 0, &attributes, sizeof attributes) != 0)
    return JailTrouble{"mount the folder of the task", errno};
  close(writable_mount);
  std::error_code error;
  std::vector<std::filesystem::path> links;
  for (std::filesystem::recursive_directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error))
    if (entry->is_symlink(error)) links.push_back(entry->path());
  if (error) return JailTrouble{"list the folder of the task", error.value()};
  for (const std::filesystem::path& link : links)
    if (!replace_link_by_mount(link)) return JailTrouble{"mount the input " + link.filename().native(), errno};
  return {};
}

}  // namespace m31::runtime
