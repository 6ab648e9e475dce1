#include "store/lmdb/commit_signal.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <cerrno>

namespace m31::store {

CommitSignal::CommitSignal(const std::string& directory, std::function<void()> notify)
    : events_(inotify_init1(IN_CLOEXEC | IN_NONBLOCK)), stop_(eventfd(0, EFD_CLOEXEC)) {
  if (events_ >= 0 && stop_ >= 0 && inotify_add_watch(events_, (directory + "/data.mdb").c_str(), IN_MODIFY) >= 0)
    thread_ = std::thread([this, notify = std::move(notify)] { listen(notify); });
}

CommitSignal::~CommitSignal() {
  if (thread_.joinable()) {
    eventfd_write(stop_, 1);
    thread_.join();
  }
  for (const int fd : {events_, stop_})
    if (fd >= 0) close(fd);
}

void CommitSignal::listen(const std::function<void()>& notify) const {
  for (;;) {
    pollfd waited[] = {{events_, POLLIN, 0}, {stop_, POLLIN, 0}};
    if ((poll(waited, 2, -1) < 0 && errno != EINTR) || waited[1].revents != 0) return;
    if (char events[4096]; read(events_, events, sizeof events) > 0) notify();
    // One commit writes many times. The events of a millisecond become one.
    poll(&waited[1], 1, 1);
  }
}

}  // namespace m31::store
