#include "runtime/sidecars/plugins/duck/virtual_path.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

#include "runtime/sidecars/plugins/duck/frame_io.h"

namespace m31::duck {
namespace {

// The kernel never uses these numbers, so closing them does nothing.
constexpr int virtual_fd = INT32_MAX, virtual_pipe_fd = INT32_MAX - 1;
constexpr std::size_t written_frame_bytes_max = std::size_t{1} << 20;
std::atomic<std::shared_ptr<FetchedFile>> virtual_file;
std::atomic<std::time_t> virtual_version;  // By this, DuckDB sees that its cached footer is that of another file.

// Returns -1 for a real path.
int virtual_fd_of(std::string_view path) {
  if (path == virtual_path) return virtual_fd;
  return path == virtual_output_path ? virtual_pipe_fd : -1;
}

}  // namespace

void put_at_virtual_path(std::shared_ptr<FetchedFile> file) {
  virtual_file = std::move(file);
  ++virtual_version;
}

// The linker gives these the names of the C library (cmake/duckdb.cmake).
extern "C" {

int m31_open(const char* path, int flags, mode_t mode) {
  return virtual_fd_of(path) >= 0 ? virtual_fd_of(path) : ::openat(AT_FDCWD, path, flags, mode);
}

int m31_access(const char* path, int mode) {
  return virtual_fd_of(path) >= 0 ? 0 : static_cast<int>(::syscall(SYS_faccessat, AT_FDCWD, path, mode));
}

int m31_fstat(int fd, struct stat* status) {
  if (fd == virtual_pipe_fd) {
    *status = {};
    status->st_mode = S_IFIFO | S_IRUSR | S_IWUSR;
    return 0;
  }
  const std::shared_ptr<FetchedFile> file = fd == virtual_fd ? virtual_file.load() : nullptr;
  if (!file) return ::fstatat(fd, "", status, AT_EMPTY_PATH);
  *status = {};
  status->st_mode = S_IFREG | S_IRUSR;
  status->st_ino = status->st_mtime = virtual_version;
  status->st_size = static_cast<off_t>(file->size_bytes());
  return 0;
}

int m31_stat(const char* path, struct stat* status) {
  return virtual_fd_of(path) >= 0 ? m31_fstat(virtual_fd_of(path), status) : ::fstatat(AT_FDCWD, path, status, 0);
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

ssize_t m31_write(int fd, const char* bytes, std::size_t count) {
  if (fd != virtual_pipe_fd) return ::syscall(SYS_write, fd, bytes, count);
  count = std::min(count, written_frame_bytes_max);
  send(runtime::duck_frame(DuckFrame::data, {bytes, count}));
  return static_cast<ssize_t>(count);
}

}  // extern "C"

}  // namespace m31::duck
