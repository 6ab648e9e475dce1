// Deadlock: says who waits for whom when the program can never go on, and ends it with that.
#pragma once

#include <cstdint>

namespace m31::runtime {

class Processor;
struct SessionState;

// On the home, when it is known that nobody will ever wake the running cell's root. Asks every processor who waits there (survey.h);
// what comes is the error Deadlock in the root, unless that was ended by something else meanwhile.
void tell_deadlock(Processor& home, SessionState& session);

// Finds out, with Quiescence, at longer and longer intervals.
class DeadlockWatch {
 public:
  void look(Processor& home, SessionState& session);   // on the home, whenever it has nothing to run; tells it
  void forget() { next_ns_ = 0; }                      // something ran
  std::uint64_t next_look_ns() const { return next_ns_; }   // 0: none is due

 private:
  std::uint64_t next_ns_ = 0, pause_ns_ = 0;
};

}  // namespace m31::runtime
