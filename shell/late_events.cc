#include "shell/late_events.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

namespace m31::shell {

// A standard descriptor that is closed stays so.
LateEvents::LateEvents() {
  const int made = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (made > STDERR_FILENO || made < 0) {
    fd_ = made;
    return;
  }
  fd_ = ::fcntl(made, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  ::close(made);
}

LateEvents::~LateEvents() {
  if (fd_ >= 0) ::close(fd_);
}

void LateEvents::post(runtime::Event event) {
  const std::lock_guard lock(mutex_);
  events_.push_back(std::move(event));
  ::eventfd_write(fd_, 1);
}

bool LateEvents::empty() {
  const std::lock_guard lock(mutex_);
  return events_.empty();
}

std::vector<runtime::Event> LateEvents::take() {
  const std::lock_guard lock(mutex_);
  eventfd_t count = 0;
  ::eventfd_read(fd_, &count);
  return std::exchange(events_, {});
}

}  // namespace m31::shell
