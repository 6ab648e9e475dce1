// ProcessorQueues: one processor's end of the inter-processor queues: a single-producer queue from each processor that
// has sent to it. Messages between two processors arrive in the order of sending. Sending never blocks: what a full
// queue has no room for waits on the sender's side.
//
// Thread: the one that drives the processor.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/spsc_queue.h"
#include "runtime/execution/channels/processor_message.h"

namespace m31::runtime {

inline constexpr std::size_t cores_max = 1024;                 // A cpu_set_t has no more.
inline constexpr std::size_t processors_max = cores_max + 31;  // The others are for sessions and long-running workers.

class ProcessorQueues {
 public:
  static constexpr std::size_t capacity = 1024;  // Each queue between the first few processors has it.

  // `wakeup`: woken for each message that is sent here.
  ProcessorQueues(std::uint16_t index, EventCount& wakeup) : index_(index), wakeup_(wakeup) {}
  ~ProcessorQueues();
  ProcessorQueues(const ProcessorQueues&) = delete;

  void send(ProcessorQueues& to, ProcessorMessage message);
  // While it has, the owner must not sleep: only its flush_overflow() sends these messages on.
  bool has_overflow() const { return has_overflow_; }
  void flush_overflow();

  // Hands what the first `senders` processors have sent to `handle`, until that gives false. The next call begins with
  // the next sender, so that a busy one starves nobody. Gives whether there was a message.
  template <class Handle>
  bool receive(std::uint16_t senders, Handle handle) {
    bool any = false;
    for (std::uint16_t n = 0; n < senders; ++n) {
      if (next_inbound_ >= senders) next_inbound_ = 0;
      Queue* queue = inbound_[next_inbound_++].load(std::memory_order_acquire);
      ProcessorMessage message;
      while (queue && queue->pop(message)) {
        any = true;
        if (is_work(message.kind)) ++received_;
        if (!handle(message)) return true;
      }
    }
    return any;
  }
  bool empty(std::uint16_t senders) const {
    for (std::uint16_t i = 0; i < senders; ++i)
      if (const Queue* queue = inbound_[i].load(std::memory_order_acquire); queue && !queue->empty()) return false;
    return true;
  }

  // Of messages that carry work, for the detection of quiescence.
  std::uint64_t sent() const { return sent_; }
  std::uint64_t received() const { return received_; }

 private:
  using Queue = SpscQueue<ProcessorMessage>;
  struct Overflow {
    ProcessorQueues* to = nullptr;
    std::deque<ProcessorMessage> messages;
  };
  Queue& queue_from(std::uint16_t sender);  // on the sender's thread

  // Senders read these three; the unused end of the array keeps the counters off their cache lines.
  const std::uint16_t index_;
  EventCount& wakeup_;
  std::array<std::atomic<Queue*>, processors_max> inbound_{};  // made by the sender, owned here
  std::vector<std::unique_ptr<Overflow>> overflow_;            // It grows when a queue is full.
  std::uint64_t sent_ = 0, received_ = 0;
  std::uint16_t next_inbound_ = 0;
  bool has_overflow_ = false;
};

}  // namespace m31::runtime
