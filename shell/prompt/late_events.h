// LateEvents: what a session says while a person writes a line. Posted by a thread of the session's, shown by the one
// that reads the line.
#pragma once

#include <condition_variable>
#include <mutex>
#include <vector>

#include "runtime/session.h"

namespace m31::shell {

class LateEvents {
 public:
  LateEvents();
  ~LateEvents();
  LateEvents(const LateEvents&) = delete;

  void post(runtime::Event event);  // any thread
  int fd() const { return fd_; }    // can be read when there are some; -1: there is none
  std::vector<runtime::Event> take();
  bool empty();
  void set_slowing(bool slows);  // only while the reader waits for nothing of the session

 private:
  int fd_ = -1;
  std::mutex mutex_;  // guards:
  std::vector<runtime::Event> events_;
  std::size_t bytes_ = 0;
  bool slows_ = false;
  std::condition_variable taken_;
};

}  // namespace m31::shell
