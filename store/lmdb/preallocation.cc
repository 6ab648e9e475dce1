#include "store/lmdb/preallocation.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

namespace m31::store {
namespace {

// Every page is written twice this way: that pays only where several commits share one extension.
constexpr std::size_t commits_min = 8, commits_max = 32;
constexpr std::size_t free_bytes_min = 16 * preallocated_bytes_max;

}  // namespace

bool has_room_to_preallocate(int fd) {
  struct statvfs disk {};
  return fstatvfs(fd, &disk) != 0 || disk.f_bavail * disk.f_frsize >= free_bytes_min;
}

void Preallocation::before_commit(int fd, std::size_t used_bytes) {
  const std::size_t before = std::exchange(used_before_, used_bytes);
  if (before == 0 || used_bytes <= before) return;
  const std::size_t growth = used_bytes - before;
  struct stat status {};
  if (growth * commits_min > preallocated_bytes_max || fstat(fd, &status) != 0) return;
  const auto size = static_cast<std::size_t>(status.st_size);
  if (size >= used_bytes + growth || !has_room_to_preallocate(fd)) return;
  const std::string zeros(used_bytes + std::min(growth * commits_max, preallocated_bytes_max) - size, '\0');
  (void)!pwrite(fd, zeros.data(), zeros.size(), status.st_size);
}

}  // namespace m31::store
