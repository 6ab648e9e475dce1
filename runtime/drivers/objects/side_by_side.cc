#include "runtime/drivers/objects/side_by_side.h"

#include <algorithm>
#include <new>
#include <optional>
#include <set>

#include "runtime/drivers/call_queue.h"

namespace m31::runtime {

void side_by_side(NativeFibril& self, IoThread& io, std::size_t count,
                  const std::function<void(NativeFibril&, std::size_t)>& step, OnCancel on_cancel) {
  constexpr std::size_t at_once_max = 16;
  std::size_t next = 0, unfinished = 0;
  std::set<NativeFibril*> running;
  std::optional<Failure> first_failure;
  const auto work = [&](NativeFibril& worker) {
    try {
      running.insert(&worker);
      while (next < count && !first_failure && !self.cancelled()) step(worker, next++);
    } catch (const Failure& failure) {
      if (!first_failure) first_failure = failure;
    } catch (const std::bad_alloc&) {
      first_failure = Failure{ErrorKind::limit_exceeded, "there is not enough memory for so many objects"};
    }
    running.erase(&worker);
    if (--unfinished == 0 && !self.cancelled()) self.wake();
  };
  unfinished = std::min(count, at_once_max);
  for (std::size_t left = unfinished; left > 0; --left) io.fibrils().start(work);
  while (unfinished > 0) {
    if (self.park() != Wake::cancelled) continue;
    if (on_cancel == OnCancel::cancel_steps) std::ranges::for_each(running, &NativeFibril::cancel);
    self.pause(std::chrono::milliseconds(5));
  }
  if (first_failure) throw Failure(*first_failure);
  if (next < count) throw call_was_cancelled();
}

}  // namespace m31::runtime
