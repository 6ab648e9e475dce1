// ExitDelay: while one exists, a fatal signal does not end the process yet (die_after_jobs in jobs.h). A fibril holds
// one for as long as it has writes that are not committed. Any thread.
#pragma once

namespace m31::runtime {

class ExitDelay {
 public:
  ExitDelay();
  ~ExitDelay();
  ExitDelay(const ExitDelay&) = delete;
};

}  // namespace m31::runtime
