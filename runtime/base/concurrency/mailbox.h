// Mailbox: how threads that are no processors (I/O, store, readers) hand things to one: answers of
// drivers, chunks of streams. Rare beside messages between fibrils, so a mutex serves.
//
// post() from any thread; take() on the processor that owns the mailbox, in the order of posting. What is still in it
// when it dies is destroyed unread.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>
#include <utility>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

class Mailbox {
 public:
  using Task = std::function<void()>;   // run on the processor

  explicit Mailbox(EventCount& owner) : owner_(owner) {}

  void post(Task task) {
    {
      std::lock_guard lock(mutex_);
      tasks_.push_back(std::move(task));
      waiting_.store(true, std::memory_order_release);
    }
    owner_.wake();
  }

  bool empty() const { return !waiting_.load(std::memory_order_acquire); }

  Task take() {                           // REQUIRES: not empty
    std::lock_guard lock(mutex_);
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    if (tasks_.empty()) waiting_.store(false, std::memory_order_relaxed);
    return task;
  }

 private:
  EventCount& owner_;
  std::mutex mutex_;
  std::atomic<bool> waiting_{false};
  std::deque<Task> tasks_;
};

}  // namespace m31::runtime
