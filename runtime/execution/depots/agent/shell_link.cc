#include "runtime/execution/depots/agent/shell_link.h"

#include <thread>

#include "kernel/data/codec.h"
#include "kernel/dataflow/sorting/scratch_jobs.h"

namespace m31::runtime::depot {

void ShellLink::send(const Letter& letter) {
  const std::string frame = codec::encode(letter);
  if (const std::lock_guard lock(sending_); !write_frame(shell_fd, frame)) ::_exit(0);
}

void ShellLink::report(const Report& report) { send({Letter::Kind::owner, codec::encode(report)}); }

void ShellLink::fail(std::string_view why) {
  send({Letter::Kind::failed, why});
  ::_exit(1);
}

std::string ShellLink::ask(vm::DepotId peer, std::string_view question) {
  std::unique_lock lock(asking_);
  const std::uint64_t number = ++last_question_;
  std::future<std::string> answer = questions_[number].get_future();
  lock.unlock();
  send({Letter::Kind::question, question, peer, number});
  return answer.get();
}

void ShellLink::take_answer(const Letter& answer) {
  const std::lock_guard lock(asking_);
  if (auto asked = questions_.extract(answer.number)) asked.mapped().set_value(std::string(answer.bytes));
}

void ShellLink::guard(std::move_only_function<void()> work) {
  try {
    work();
  } catch (const dataflow::ScratchFailure& failure) {
    fail(failure.message);
  } catch (const std::bad_alloc&) {
    fail("there is not enough memory");
  } catch (const std::system_error& error) {
    fail(error.what());
  }
}

void ShellLink::start_thread(std::move_only_function<void()> work) {
  std::thread([this, work = std::move(work)]() mutable { guard(std::move(work)); }).detach();
}

}  // namespace m31::runtime::depot
