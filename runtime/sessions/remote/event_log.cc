#include "runtime/sessions/remote/event_log.h"

#include <sys/uio.h>

#include <algorithm>

#include "kernel/base/ensure.h"

namespace m31::runtime {

namespace {
constexpr std::size_t log_window_bytes = std::size_t{512} << 10;
constexpr off_t spool_bytes_max = off_t{1} << 30;
}  // namespace

void EventLog::begin_durably(std::uint64_t first, SavedOutput& saved) {
  const std::lock_guard lock(mutex_);
  at_ = {first, first, first, first};
  saved_ = &saved;
}

void EventLog::append(std::string entry, bool may_wait) {
  std::unique_lock lock(mutex_);
  if (saved_) saved_->add(at_.end, entry);
  overflow_.push_back(std::move(entry));
  ++at_.end;
  while (!place_overflow() && may_wait && !is_closed_)
    has_room_.wait_until(lock, std::chrono::system_clock::now() + std::chrono::seconds(1));  // a disk may get room, too
}

bool EventLog::place_overflow() {
  while (!overflow_.empty() && try_append(overflow_.front())) overflow_.pop_front();
  return overflow_.empty();
}

bool EventLog::try_append(std::string& entry) {
  if (bytes_ < log_window_bytes && spool_end_ == 0) {
    bytes_ += entries_.emplace_back(std::move(entry)).size();
    return true;
  }
  auto size = static_cast<std::uint32_t>(entry.size());
  const iovec parts[] = {{&size, sizeof size}, {entry.data(), size}};
  const auto whole = static_cast<ssize_t>(sizeof size + size);
  if (is_attached_ || spool_end_ >= spool_bytes_max || ::pwritev(spool_.get(), parts, 2, spool_end_) != whole)
    return false;
  spool_end_ += whole;
  return true;
}

void EventLog::read_spool() {
  const auto read = [this](void* to, std::size_t bytes) {
    const ssize_t count = ::pread(spool_.get(), to, bytes, spool_read_);
    ENSURE(count == static_cast<ssize_t>(bytes), static_cast<std::uint64_t>(errno));
    spool_read_ += count;
  };
  while (bytes_ < log_window_bytes && spool_read_ < spool_end_) {
    std::uint32_t size = 0;
    read(&size, sizeof size);
    read(entries_.emplace_back(size, '\0').data(), size);
    bytes_ += size;
  }
  if (spool_end_ == 0 || spool_read_ < spool_end_) return;
  spool_read_ = spool_end_ = 0;
  [[maybe_unused]] const int truncated = ::ftruncate(spool_.get(), 0);
}

void EventLog::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  has_room_.notify_all();
}

EventLog::Position EventLog::position() {
  const std::lock_guard lock(mutex_);
  return at_;
}

void EventLog::attach(std::uint64_t next) {
  const std::lock_guard lock(mutex_);
  is_attached_ = true;
  at_.next = std::clamp(next, at_.first, at_.unsent);
}

void EventLog::detach() {
  const std::lock_guard lock(mutex_);
  is_attached_ = false;
  has_room_.notify_all();
}

bool EventLog::is_attached() {
  const std::lock_guard lock(mutex_);
  return is_attached_;
}

attach::Entries EventLog::take() {
  const std::lock_guard lock(mutex_);
  attach::Entries taken{at_.next,
                        {entries_.begin() + static_cast<std::ptrdiff_t>(at_.next - at_.first), entries_.end()}};
  at_.unsent = at_.next += taken.entries.size();
  return taken;
}

void EventLog::heard(std::uint64_t next) {
  const std::lock_guard lock(mutex_);
  for (; at_.first < std::min(next, at_.next); ++at_.first) {
    bytes_ -= entries_.front().size();
    entries_.pop_front();
  }
  if (saved_) saved_->heard(at_.first);
  read_spool();
  place_overflow();
  has_room_.notify_all();
}

}  // namespace m31::runtime
