// ResidentInbox: the messages that have come for a resident, in the process in which it runs. One fibril takes them.
//
// Thread: any.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class ResidentInbox {
 public:
  // `on_backlog` is called when the shell should soon learn how many messages were taken.
  explicit ResidentInbox(std::function<void()> on_backlog) : on_backlog_(std::move(on_backlog)) {}

  void put(std::string message);
  void end();
  // Answers the call with a list of the next message, or with an empty list after the last one.
  void take(std::shared_ptr<PendingCall> call);
  bool has_backlog();
  std::size_t report_taken();  // Returns how many messages were taken since the last report.

 private:
  void answer(std::unique_lock<std::mutex> lock);

  const std::function<void()> on_backlog_;
  std::mutex mutex_;  // It guards the rest.
  std::deque<std::string> messages_;
  std::shared_ptr<PendingCall> taker_;
  std::size_t taken_ = 0;
  bool has_ended_ = false;
};

}  // namespace m31::runtime
