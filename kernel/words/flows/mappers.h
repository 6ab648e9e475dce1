// Mappers: the mappers of one flow, and the attempts that wait for one. They run as jobs on the host's threads, and
// give their thread up now and then, so that a function that never returns holds up no other flow.
//
// The public functions are for the owner. Jobs that are still queued keep this object alive, but not its mappers.
#pragma once

#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "kernel/vm/flow_threads.h"
#include "kernel/words/flows/mapper.h"

namespace m31::words {

class Mappers : public std::enable_shared_from_this<Mappers> {
 public:
  explicit Mappers(vm::FlowThreads& threads) : threads_(threads) {}

  void add(std::unique_ptr<Mapper> mapper);
  std::size_t count();  // One that has run out of memory does not count.
  void submit(std::shared_ptr<Attempt> attempt);
  bool is_done(const Attempt& attempt);
  // Calls `wake` once, on any thread, when the attempt is done or a mapper is lost. That may be at once.
  void wake_after(const Attempt& attempt, std::function<void()> wake);
  // Cancels everything, and returns when no mapper runs any more, which takes about a millisecond.
  void close();

 private:
  struct Worker {
    enum class State : std::uint8_t { idle, running, waiting };
    std::unique_ptr<Mapper> mapper;
    std::shared_ptr<Attempt> attempt;
    State state = State::idle;
    bool was_woken = false;
  };
  void start(Worker& worker);
  void wake(Worker& worker);
  void work(Worker& worker);
  bool take_attempt(Worker& worker);
  bool goes_on_after(Worker& worker, Mapper::Progress progress);

  vm::FlowThreads& threads_;
  std::shared_mutex running_;  // Each job shares it while it touches a mapper.
  std::mutex mutex_;           // It guards all below, and is_done of the attempts.
  std::list<Worker> workers_;
  std::size_t count_ = 0;
  std::deque<std::shared_ptr<Attempt>> waiting_;
  const Attempt* awaited_ = nullptr;
  std::function<void()> wake_owner_;
  bool is_closed_ = false;
};

}  // namespace m31::words
