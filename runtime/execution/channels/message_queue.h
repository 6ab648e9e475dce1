// MessageQueue: what is buffered in a channel, first in, first out. There may be a million channels with nothing or one value in them, and one
// with a million values: so the first costs no memory of its own, some thousands lie in a ring, and more in pieces, which are never
// copied and are given back as they empty.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <deque>

#include "kernel/base/memory.h"

namespace m31::runtime {

class MessageQueue {
 public:
  MessageQueue() = default;
  MessageQueue(const MessageQueue&) = delete;
  ~MessageQueue() {
    if (slots_ == in_pieces)
      delete store_.pieces;
    else if (slots_ > 1)
      std::free(store_.ring);
  }

  std::uint32_t size() const { return slots_ == in_pieces ? static_cast<std::uint32_t>(store_.pieces->size()) : count_; }
  bool empty() const { return size() == 0; }

  void push(std::uint64_t value) {
    if (count_ == slots_) grow();
    if (slots_ == in_pieces) return store_.pieces->push_back(value);
    at(count_++) = value;
  }
  std::uint64_t pop() {                // REQUIRES: not empty
    const std::uint64_t value = at(0);
    if (slots_ == in_pieces) {
      store_.pieces->pop_front();
    } else {
      ++head_;
      --count_;
    }
    return value;
  }
  std::uint64_t& at(std::uint32_t i) {   // from the front
    if (slots_ == in_pieces) return (*store_.pieces)[i];
    return slots_ == 1 ? store_.one : store_.ring[(head_ + i) & (slots_ - 1)];
  }

 private:
  static constexpr std::uint32_t ring_slots_max = 4096, in_pieces = 0;

  void grow() {
    if (slots_ == in_pieces) return;   // `count_` stays 0
    if (slots_ == ring_slots_max) {
      auto* pieces = new std::deque<std::uint64_t>;
      for (std::uint32_t i = 0; i < count_; ++i) pieces->push_back(at(i));
      std::free(store_.ring);
      store_.pieces = pieces;
      slots_ = in_pieces;
      count_ = 0;
      return;
    }
    const std::uint32_t more = slots_ == 1 ? 4 : slots_ * 2;
    auto* ring = static_cast<std::uint64_t*>(take_memory(more * sizeof(std::uint64_t)));
    for (std::uint32_t i = 0; i < count_; ++i) ring[i] = at(i);
    if (slots_ > 1) std::free(store_.ring);
    store_.ring = ring;
    slots_ = more;
    head_ = 0;
  }

  union {
    std::uint64_t one;
    std::uint64_t* ring;               // of `slots_`, a power of two
    std::deque<std::uint64_t>* pieces;
  } store_{0};
  std::uint32_t slots_ = 1, head_ = 0, count_ = 0;
};

}  // namespace m31::runtime
