#include "runtime/drivers/saving/save_context.h"

#include "runtime/drivers/call_queue.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

void SaveContext::block(const std::function<void()>& job) const {
  if (self.cancelled()) throw call_was_cancelled();
  if (const Sandbox* const used_up = sandbox ? sandbox->exceeded(Resource::time) : nullptr)
    throw Failure{.kind = ErrorKind::limit_exceeded, .message = used_up->describe(Resource::time), .ends_caller = true};
  const bool has_run = self.run_blocking(io.pool(), [&] {
    const ChargedTime charged(sandbox.get());
    job();
  });
  if (!has_run) throw node_is_stopping();
}

void SaveContext::compute(std::function<void()> job, std::function<void()> then) const {
  if (!threads) return block(job), then();
  threads->submit([&io = io, charged_to = sandbox, job = std::move(job), then = std::move(then), wake = waker()] {
    const ChargedTime charged(charged_to.get());
    job();
    io.post([then, wake] {
      then();
      wake();
    });
  });
}

void SaveContext::wait_until(const std::function<bool()>& is_done) const {
  while (!is_done())
    if (self.park() == Wake::cancelled) throw call_was_cancelled();
}

std::function<void()> SaveContext::waker() const {
  return [fibril = self.weak_from_this()] {
    if (const auto alive = fibril.lock()) alive->wake();
  };
}

}  // namespace m31::runtime
