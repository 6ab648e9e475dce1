#include "shell/prompt/late_events.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

namespace m31::shell {

LateEvents::LateEvents() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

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
