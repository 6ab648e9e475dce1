#include "shell/prompt/assist_thread.h"

#include <sys/eventfd.h>

#include <utility>

#include "runtime/base/io/blocking_pool.h"

namespace m31::shell {

AssistThread::AssistThread() : answered_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

AssistThread::~AssistThread() {
  std::unique_lock lock(mutex_);
  is_ending_ = true;
  lock.unlock();
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void AssistThread::ask(Question question) {
  const std::lock_guard lock(mutex_);
  question_ = std::move(question);
  answer_ = nullptr;
  ++asked_;
  if (!question_) return;
  if (!thread_.joinable()) thread_ = runtime::start_quiet_thread([this] { serve(); });
  changed_.notify_one();
}

AssistThread::Answer AssistThread::take() {
  const std::lock_guard lock(mutex_);
  eventfd_t count = 0;
  ::eventfd_read(fd(), &count);
  return std::exchange(answer_, nullptr);
}

void AssistThread::serve() {
  for (std::unique_lock lock(mutex_);;) {
    changed_.wait(lock, [this] { return is_ending_ || question_; });
    if (is_ending_) return;
    const Question question = std::exchange(question_, nullptr);
    const std::uint64_t number = asked_;
    lock.unlock();
    Answer answer = [&] {
      try {
        return question();
      } catch (const std::bad_alloc&) {
        return Answer();
      }
    }();
    lock.lock();
    if (number != asked_) continue;
    answer_ = std::move(answer);
    ::eventfd_write(fd(), 1);
  }
}

}  // namespace m31::shell
