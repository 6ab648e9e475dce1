// AssistThread: asks the session for completions and checks while the editor goes on. One question at a time; a new one
// takes the place of one that waits.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "runtime/base/io/fd.h"

namespace m31::shell {

class AssistThread {
 public:
  using Answer = std::function<void()>;  // to be called by who has asked
  using Question = std::function<Answer()>;

  AssistThread();
  ~AssistThread();
  void ask(Question question);
  void cancel() { ask(nullptr); }
  int fd() const { return answered_.get(); }  // can be read when there is an answer
  Answer take();                              // to the last question; null: there is none

 private:
  void serve();

  const runtime::Fd answered_;
  std::mutex mutex_;  // guards:
  std::condition_variable changed_;
  Question question_;
  Answer answer_;
  std::uint64_t asked_ = 0;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace m31::shell
