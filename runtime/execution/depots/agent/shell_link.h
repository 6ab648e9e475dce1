// ShellLink: the sending side of a depot's connection to the shell. The process ends when that is gone. Thread: any.
#pragma once

#include <functional>
#include <future>
#include <map>
#include <mutex>

#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

class ShellLink {
 public:
  void send(const Letter& letter);
  void report(const Report& report);
  [[noreturn]] void fail(std::string_view why);

  // The shell relays a question to another depot. This waits for the answer.
  std::string ask(vm::DepotId peer, std::string_view question);
  void take_answer(const Letter& answer);

  // If the work throws, the depot fails. Its threads are never joined, because the process ends with `_exit`.
  void guard(std::move_only_function<void()> work);
  void start_thread(std::move_only_function<void()> work);

 private:
  std::mutex sending_, asking_;
  std::map<std::uint64_t, std::promise<std::string>> questions_;
  std::uint64_t last_question_ = 0;
};

}  // namespace m31::runtime::depot
