#include "runtime/execution/fibrils/resident_inbox.h"

#include <utility>

#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {
namespace {

constexpr std::size_t unreported_messages_max = resident_messages_max / 2;

// The shell has checked the message, and it is the one that this process takes its code from.
Reply decode_message(const std::string& message) try {
  std::vector<data::Datum> items;
  if (!message.empty() && !ValueReader(message).read(items.emplace_back()))
    return std::unexpected(Failure{ErrorKind::unknown, "a message to the resident is unreadable"});
  return data::Datum::of_items(std::move(items));
} catch (const std::bad_alloc&) {
  return std::unexpected(
      Failure{ErrorKind::limit_exceeded, "there is not enough memory for a message to the resident"});
}

}  // namespace

void ResidentInbox::put(std::string message) {
  std::unique_lock lock(mutex_);
  messages_.push_back(std::move(message));
  answer(std::move(lock));
}

void ResidentInbox::end() {
  std::unique_lock lock(mutex_);
  has_ended_ = true;
  answer(std::move(lock));
}

void ResidentInbox::take(std::shared_ptr<PendingCall> call) {
  std::unique_lock lock(mutex_);
  taker_ = std::move(call);
  answer(std::move(lock));
}

void ResidentInbox::answer(std::unique_lock<std::mutex> lock) {
  if (!taker_ || (messages_.empty() && !has_ended_)) return;
  std::string message;
  if (!messages_.empty()) {
    message = std::move(messages_.front());
    messages_.pop_front();
    ++taken_;
  }
  const std::shared_ptr<PendingCall> taker = std::exchange(taker_, nullptr);
  const bool is_backlog = taken_ == unreported_messages_max;
  lock.unlock();
  taker->processor->mailbox().post(
      [taker, message = std::move(message)] { taker->processor->on_reply(*taker, decode_message(message)); });
  if (is_backlog) on_backlog_();
}

bool ResidentInbox::has_backlog() {
  const std::lock_guard lock(mutex_);
  return taken_ >= unreported_messages_max;
}

std::size_t ResidentInbox::report_taken() {
  const std::lock_guard lock(mutex_);
  return std::exchange(taken_, 0);
}

}  // namespace m31::runtime
