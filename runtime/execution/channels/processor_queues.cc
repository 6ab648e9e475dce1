#include "runtime/execution/channels/processor_queues.h"

#include <algorithm>

#include "kernel/base/ensure.h"

namespace m31::runtime {

ProcessorQueues::~ProcessorQueues() {
  for (auto& queue : inbound_) delete queue.load(std::memory_order_relaxed);
}

ProcessorQueues::Queue& ProcessorQueues::queue_from(std::uint16_t sender) {
  Queue* queue = inbound_[sender].load(std::memory_order_acquire);
  if (queue) return *queue;
  // The number of queues grows with the square of that of processors, so those of many processors are short.
  constexpr std::size_t few_processors = 32, short_capacity = 32;
  queue = new Queue(std::max(sender, index_) < few_processors ? capacity : short_capacity);  // Only `sender` makes it.
  inbound_[sender].store(queue, std::memory_order_release);
  return *queue;
}

void ProcessorQueues::send(ProcessorQueues& to, ProcessorMessage message) {
  ENSURE(&to != this, index_);
  message.from = index_;
  if (is_work(message.kind)) ++sent_;
  const bool must_wait =
      to.index_ < overflow_.size() && overflow_[to.index_] && !overflow_[to.index_]->messages.empty();
  if (must_wait || !to.queue_from(index_).push(message)) {
    if (to.index_ >= overflow_.size()) overflow_.resize(to.index_ + 1);
    auto& overflow = overflow_[to.index_];
    if (!overflow) overflow = std::make_unique<Overflow>();
    overflow->to = &to;
    overflow->messages.push_back(message);
    has_overflow_ = true;
  }
  to.wakeup_.wake();
}

void ProcessorQueues::flush_overflow() {
  has_overflow_ = false;
  for (const auto& overflow : overflow_) {
    if (!overflow) continue;
    auto& [to, messages] = *overflow;
    while (!messages.empty() && to->queue_from(index_).push(messages.front())) messages.pop_front();
    if (!messages.empty()) has_overflow_ = true;
    to->wakeup_.wake();
  }
}

}  // namespace m31::runtime
