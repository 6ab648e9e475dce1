#include "shell/output.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <poll.h>
#include <unistd.h>

#include "kernel/base/cancel.h"

namespace m31::shell {

namespace {
constexpr std::size_t buffer_bytes = 64 * 1024;
}

void Output::write(std::string_view text) {
  if (filter_) filter_->add(text, buffer_);
  else buffer_.append(text);
  flush_if_full();
}

void Output::write_exactly(std::string_view text) {
  end_text();
  buffer_.append(text);
  flush_if_full();
}

void Output::end_text() {
  if (filter_) filter_->add({}, buffer_, true);
}

void Output::flush_if_full() {
  if (buffer_.size() < buffer_bytes) return;
  flush();
  cancellation_point();                          // a long value is no longer written once it is interrupted
}

bool Output::flush() {
  std::string_view left = buffer_;
  while (!left.empty() && error_ == 0) {
    const ssize_t n = ::write(fd_, left.data(), left.size());
    if (n >= 0) {
      left.remove_prefix(static_cast<std::size_t>(n));
    } else if (errno == EAGAIN) {
      pollfd wait{fd_, POLLOUT, 0};
      ::poll(&wait, 1, -1);
    } else if (errno != EINTR) {
      error_ = errno;
    }
  }
  buffer_.clear();
  return error_ == 0;
}

int close_stdout(int code) {
  errno = 0;
  // Closed from the beginning (`>&-`) it is an error only for those who had something to say.
  const bool is_written = std::ferror(stdout) == 0 && std::fflush(stdout) == 0;
  if (is_written && (std::fclose(stdout) == 0 || errno == EBADF)) return code;
  std::fprintf(stderr, "m31sh: cannot write the output%s%s\n", errno ? ": " : "", errno ? std::strerror(errno) : "");
  return code == 0 ? 1 : code;
}

}  // namespace m31::shell
