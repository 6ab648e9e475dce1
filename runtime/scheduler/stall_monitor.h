// Relief: sees to it that nobody waits for long because a fibril on the same processor has a step that no fuel ends: a word on a large value,
// a collection of a large heap. A watcher looks every millisecond at who drives each processor; from a thread that has been apart with one fibril since
// the last look it takes the seat (processor_lock.h). Where the seat is left and there is something to do, a thread of a small pool stands in.
//
// It starts with the first fibril that is spawned, and sleeps while all processors do.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "runtime/concurrency/event_count.h"

namespace m31::runtime {

class Node;
class Processor;

class Relief {
 public:
  explicit Relief(Node& node) : node_(node) {}
  ~Relief() { stop(); }

  void begin();                                  // any thread; at most once does something
  // By a driver, at the beginning of a turn.
  void wake() noexcept {
    if (rests_.load(std::memory_order_relaxed)) [[unlikely]] watcher_.wake();
  }
  void stop();                                   // REQUIRES: Node::is_stopping(), and its processors were woken

 private:
  void watch();
  void send_to(Processor& processor);
  void stand_in();

  Node& node_;
  std::once_flag begun_;
  std::thread watching_;
  Sleeper watcher_;
  std::atomic<bool> rests_{false};               // until it is woken
  std::mutex mutex_;                             // guards what follows
  std::condition_variable changed_;
  std::deque<Processor*> calls_;
  std::size_t free_ = 0;                         // threads that wait for a call
  std::vector<std::thread> threads_;
};

}  // namespace m31::runtime
