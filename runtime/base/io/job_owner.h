// JobOwner: what a job (jobs.h) knows of the fibril that has started it.
#pragma once

#include <memory>

namespace m31::runtime {

struct Cell;
class FibrilScope;

struct JobOwner {
  const Cell* cell = nullptr;          // Interrupting this cell stops the job.
  std::shared_ptr<FibrilScope> scope;  // So does the end of this scope.
  bool is_cleanup = false;             // It is from a `finally` block of a stopped fibril, so a fatal signal spares it.
};

}  // namespace m31::runtime
