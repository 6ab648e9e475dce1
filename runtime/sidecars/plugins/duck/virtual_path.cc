#include "runtime/sidecars/plugins/duck/virtual_path.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "runtime/sidecars/plugins/duck/file_writer.h"

namespace m31::duck {
namespace {

constexpr int virtual_fd = INT32_MAX;  // The kernel never uses this number, so closing it does nothing.
constexpr std::size_t written_frame_bytes_max = std::size_t{1} << 20;

bool is_virtual(std::string_view path) { return path == virtual_output_path; }

std::mutex read_paths_mutex;
std::set<std::string> read_paths;

}  // namespace

std::set<std::string> take_read_paths() {
  const std::lock_guard lock(read_paths_mutex);
  return std::exchange(read_paths, {});
}

// The linker gives these the names of the C library (cmake/duckdb.cmake).
extern "C" {

int m31_open(const char* path, int flags, mode_t mode) {
  if (is_virtual(path)) return virtual_fd;
  if ((flags & O_ACCMODE) == O_RDONLY) {
    const std::lock_guard lock(read_paths_mutex);
    read_paths.insert(path);
  }
  return ::openat(AT_FDCWD, path, flags, mode);
}

int m31_access(const char* path, int mode) {
  return is_virtual(path) ? 0 : static_cast<int>(::syscall(SYS_faccessat, AT_FDCWD, path, mode));
}

int m31_fstat(int fd, struct stat* status) {
  if (fd != virtual_fd) return ::fstatat(fd, "", status, AT_EMPTY_PATH);
  *status = {};
  status->st_mode = S_IFIFO | S_IRUSR | S_IWUSR;
  return 0;
}

int m31_stat(const char* path, struct stat* status) {
  return is_virtual(path) ? m31_fstat(virtual_fd, status) : ::fstatat(AT_FDCWD, path, status, 0);
}

// A library that was built for glibc before 2.33 calls these two instead.
int m31_fxstat(int, int fd, struct stat* status) { return m31_fstat(fd, status); }
int m31_xstat(int, const char* path, struct stat* status) { return m31_stat(path, status); }

ssize_t m31_write(int fd, const char* bytes, std::size_t count) {
  if (fd != virtual_fd) return ::syscall(SYS_write, fd, bytes, count);
  count = std::min(count, written_frame_bytes_max);
  send_answer(Answer::data, {bytes, count});
  return static_cast<ssize_t>(count);
}

}  // extern "C"

}  // namespace m31::duck
