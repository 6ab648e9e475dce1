// SpscQueue: a bounded single-producer single-consumer queue, after Lamport's, with each side remembering what it
// last saw of the other, so that a push or pop touches the other's cache line only when it must.
//
// Never blocks: push says false when full, and the sender keeps the message back for its next iteration.
#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "kernel/base/ensure.h"

namespace m31::runtime {

template <class T>
class SpscQueue {
 public:
  explicit SpscQueue(std::size_t capacity) : capacity_(capacity), items_(std::make_unique<T[]>(capacity)) {
    ENSURE(std::has_single_bit(capacity), capacity);
  }

  // The pushing thread only.
  bool push(const T& item) {
    std::uint64_t tail = tail_.load(std::memory_order_relaxed);
    if (tail - head_seen_ == capacity_) {
      head_seen_ = head_.load(std::memory_order_acquire);
      if (tail - head_seen_ == capacity_) return false;
    }
    items_[tail & (capacity_ - 1)] = item;
    tail_.store(tail + 1, std::memory_order_release);
    return true;
  }

  // The popping thread only.
  bool pop(T& item) {
    std::uint64_t head = head_.load(std::memory_order_relaxed);
    if (head == tail_seen_) {
      tail_seen_ = tail_.load(std::memory_order_acquire);
      if (head == tail_seen_) return false;
    }
    item = items_[head & (capacity_ - 1)];
    head_.store(head + 1, std::memory_order_release);
    return true;
  }

  // Any thread; only a hint on all but the popping one.
  bool empty() const { return head_.load(std::memory_order_acquire) == tail_.load(std::memory_order_acquire); }

 private:
  alignas(64) std::atomic<std::uint64_t> tail_{0};
  std::uint64_t head_seen_ = 0;
  alignas(64) std::atomic<std::uint64_t> head_{0};
  std::uint64_t tail_seen_ = 0;
  alignas(64) const std::size_t capacity_;
  const std::unique_ptr<T[]> items_;
};

}  // namespace m31::runtime
