// Executor: runs the turns of one coordinator at a worker, and keeps its code. When it is destroyed, they end.
#pragma once

#include <functional>

#include "runtime/cluster/offload/messages.h"

namespace m31::runtime {

class Executor {
 public:
  // Once for each turn that is not withdrawn, perhaps from inside `handle`. It must not destroy the executor.
  using Done = std::function<void(TurnResult)>;

  virtual ~Executor() = default;
  virtual void handle(ToWorker message) = 0;
  virtual std::size_t turns() const = 0;  // that are neither done nor withdrawn
  virtual std::size_t held_bytes() const = 0;
};

}  // namespace m31::runtime
