// SessionLog: what a named session has said, as lines of text that begin with their time. The log is kept in two
// private files, of which the older is replaced when the newer is full. They outlive the session.
#pragma once

#include <mutex>
#include <string>

#include "runtime/base/io/fd.h"
#include "runtime/session.h"

namespace m31::runtime {

class SessionLog {
 public:
  explicit SessionLog(std::string path) : path_(std::move(path)) {}  // An empty path stands for no log.

  // Any thread may call these. What a full disk refuses is lost, because the session has to go on.
  void add(const Event& event);
  void add(std::string_view text);

 private:
  void open();

  const std::string path_;
  std::mutex mutex_;  // guards:
  Fd file_;
  std::size_t size_bytes_ = 0;
  bool is_within_line_ = false;
};

}  // namespace m31::runtime
