// Deadlock: deals with fibrils that nothing can wake. If they wait for a channel that was closed, it ends that channel
// (closed_channels.h). Otherwise it ends the program with a report of who waits for whom (deadlock_report.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "kernel/syntax/diagnostic.h"

namespace m31::runtime {

class Processor;
struct SessionState;

// Quiescence and Reclaim both find such fibrils, independently and over several iterations. Ending a channel wakes some
// of them, so a finding is only valid if no other one was resolved while it was made. Used on the session's home.
class DeadlockResolver {
 public:
  using Found = std::unordered_map<std::uint64_t, std::uint32_t>;   // the ids of fibrils, with their numbers of slices
  struct Resolution {
    bool has_ended_channels = false;
    std::vector<syntax::Diagnostic> warnings{};   // If there are any, the caller is to terminate the fibrils.
  };
  using Done = std::function<void(Resolution)>;

  std::uint64_t stamp() const { return stamp_; }   // Take it before looking at any fibril.
  // A null `found` stands for all fibrils of the session. `done` is always called, perhaps before this returns.
  void resolve(SessionState& session, std::uint64_t stamp, std::shared_ptr<const Found> found, Done done);

 private:
  std::uint64_t stamp_ = 0;   // It is odd while a finding is being resolved.
};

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
