#include "runtime/sidecars/plugins/duck/virtual_path.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>

namespace m31::duck {
namespace {

constexpr int virtual_fd = INT32_MAX;  // The kernel never uses this number, so closing it does nothing.
std::atomic<std::shared_ptr<FetchedFile>> virtual_file;
std::atomic<std::time_t> virtual_version;  // By this, DuckDB sees that its cached footer is that of another file.

bool is_virtual(const char* path) { return std::strcmp(path, virtual_path) == 0; }

}  // namespace

void put_at_virtual_path(std::shared_ptr<FetchedFile> file) {
  virtual_file = std::move(file);
  ++virtual_version;
}

// The linker gives these the names of the C library (cmake/duckdb.cmake).
extern "C" {

int m31_open(const char* path, int flags, mode_t mode) {
  return is_virtual(path) ? virtual_fd : ::openat(AT_FDCWD, path, flags, mode);
}

int m31_access(const char* path, int mode) {
  return is_virtual(path) ? 0 : static_cast<int>(::syscall(SYS_faccessat, AT_FDCWD, path, mode));
}

int m31_fstat(int fd, struct stat* status) {
  const std::shared_ptr<FetchedFile> file = fd == virtual_fd ? virtual_file.load() : nullptr;
  if (!file) return ::fstatat(fd, "", status, AT_EMPTY_PATH);
  *status = {};
  status->st_mode = S_IFREG | S_IRUSR;
  status->st_ino = status->st_mtime = virtual_version;
  status->st_size = static_cast<off_t>(file->size_bytes());
  return 0;
}

int m31_stat(const char* path, struct stat* status) {
  return is_virtual(path) ? m31_fstat(virtual_fd, status) : ::fstatat(AT_FDCWD, path, status, 0);
}

// A library that was built for glibc before 2.33 calls these two instead.
int m31_fxstat(int, int fd, struct stat* status) { return m31_fstat(fd, status); }
int m31_xstat(int, const char* path, struct stat* status) { return m31_stat(path, status); }

ssize_t m31_pread(int fd, char* to, std::size_t count, std::uint64_t offset) {
  const std::shared_ptr<FetchedFile> file = fd == virtual_fd ? virtual_file.load() : nullptr;
  if (!file) return ::syscall(SYS_pread64, fd, to, count, offset);
  count = std::min(count, file->size_bytes() - std::min(offset, file->size_bytes()));
  if (file->read(offset, {to, count})) return static_cast<ssize_t>(count);
  errno = EIO;
  return -1;
}

}  // extern "C"

}  // namespace m31::duck
