// A lock that many can share or one can hold alone. Unlike std::shared_mutex, it may be released by another thread than
// the one that took it, so a read transaction can move between threads. Those that share it never wait for each other.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <mutex>

namespace m31::store::lmdb {

class Gate {
 public:
  void lock_shared() {
    const std::lock_guard lock(mutex_);
    ++sharing_;
  }
  void unlock_shared() {
    const std::lock_guard lock(mutex_);
    if (--sharing_ == 0) is_free_.notify_all();
  }

  void lock() {
    std::unique_lock lock(mutex_);
    is_free_.wait(lock, [this] { return sharing_ == 0; });
    lock.release();
  }
  void unlock() { mutex_.unlock(); }  // It has to be called by the thread that has called `lock`.

 private:
  std::mutex mutex_;
  std::condition_variable is_free_;
  std::size_t sharing_ = 0;
};

}  // namespace m31::store::lmdb
