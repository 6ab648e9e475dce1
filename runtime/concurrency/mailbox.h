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

#include "runtime/concurrency/event_count.h"

namespace m31::runtime {

class Mailbox {
 public:
  using Letter = std::function<void()>;   // run on the processor

  explicit Mailbox(Sleeper& owner) : owner_(owner) {}

  void post(Letter letter) {
    {
      std::lock_guard lock(mutex_);
      letters_.push_back(std::move(letter));
      waiting_.store(true, std::memory_order_release);
    }
    owner_.wake();
  }

  bool empty() const { return !waiting_.load(std::memory_order_acquire); }

  Letter take() {                         // REQUIRES: not empty
    std::lock_guard lock(mutex_);
    Letter letter = std::move(letters_.front());
    letters_.pop_front();
    if (letters_.empty()) waiting_.store(false, std::memory_order_relaxed);
    return letter;
  }

 private:
  Sleeper& owner_;
  std::mutex mutex_;
  std::atomic<bool> waiting_{false};
  std::deque<Letter> letters_;
};

}  // namespace m31::runtime
