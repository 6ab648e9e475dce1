// A descriptor that is closed once.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <system_error>
#include <utility>

namespace m31::runtime {

// What an errno means.
inline std::string system_message(int error) { return std::error_code(error, std::generic_category()).message(); }

class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&& other) noexcept {
    reset(std::exchange(other.fd_, -1));
    return *this;
  }
  ~Fd() { reset(); }
  int get() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }
  void reset(int fd = -1) {
    if (fd_ >= 0) ::close(fd_);
    fd_ = fd;
  }

 private:
  int fd_ = -1;
};

// To a descriptor that blocks. False: errno says why not.
inline bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(fd, bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) return false;
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

struct SocketPair {
  Fd ours, theirs;
  int error = 0;
};
// For a child process. Neither is open when it fails.
inline SocketPair make_socket_pair(int type = SOCK_STREAM) {
  int ends[2];
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0) return {.error = errno};
  return {Fd(ends[0]), Fd(ends[1])};
}

}  // namespace m31::runtime
