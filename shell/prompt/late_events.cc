#include "shell/prompt/late_events.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

namespace m31::shell {

LateEvents::LateEvents() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

LateEvents::~LateEvents() {
  if (fd_ >= 0) ::close(fd_);
}

// A fibril that prints faster than the terminal shows is slowed.
void LateEvents::post(runtime::Event event) {
  constexpr std::size_t backlog_bytes = 16 << 10;
  std::unique_lock lock(mutex_);
  taken_.wait(lock, [this] { return bytes_ < backlog_bytes || !slows_; });
  if (events_.empty()) ::eventfd_write(fd_, 1);
  const auto is_text = [](const runtime::Event& each) { return each.kind == runtime::Event::Kind::output; };
  bytes_ += is_text(event) ? event.text.size() : sizeof event;
  if (is_text(event) && !events_.empty() && is_text(events_.back()) && events_.back().done == event.done)
    events_.back().text += event.text;
  else
    events_.push_back(std::move(event));
}

void LateEvents::set_slowing(bool slows) {
  const std::lock_guard lock(mutex_);
  slows_ = slows;
  taken_.notify_all();
}

bool LateEvents::empty() {
  const std::lock_guard lock(mutex_);
  return events_.empty();
}

std::vector<runtime::Event> LateEvents::take() {
  const std::lock_guard lock(mutex_);
  eventfd_t count = 0;
  ::eventfd_read(fd_, &count);
  bytes_ = 0;
  taken_.notify_all();
  return std::exchange(events_, {});
}

}  // namespace m31::shell
