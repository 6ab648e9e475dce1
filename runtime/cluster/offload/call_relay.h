// CallRelay: passes the calls of one coordinator's turns (turn_call.h) to a call process, which it starts for the first
// one. The agent itself does not look into them.
#pragma once

#include <functional>
#include <map>

#include "runtime/base/processes/child_process.h"

namespace m31::runtime {

class CallRelay {
 public:
  using Answered = std::function<void(std::string_view answer)>;

  CallRelay(EventLoop& loop, HelperCommand command) : loop_(loop), command_(std::move(command)) {}

  // `answered` is called once, perhaps from inside this function. Returns the number of the call, which is never 0.
  std::uint64_t ask(std::string_view call, Answered answered);
  // Gives an empty answer at once, unless the call has been answered.
  void cancel(std::uint64_t number);
  std::size_t held_bytes() const { return process_.frames() ? process_.frames()->held_bytes() : 0; }

 private:
  bool start();
  void answer(std::uint64_t number, std::string_view bytes);

  EventLoop& loop_;
  const HelperCommand command_;
  ChildProcess process_;
  std::map<std::uint64_t, Answered> open_;
  std::uint64_t last_number_ = 0;
};

}  // namespace m31::runtime
