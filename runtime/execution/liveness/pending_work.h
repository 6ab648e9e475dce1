// PendingWork: does a script that has reached its end still have fibrils at work?
//
// A script awaits the fibrils that its own code has spawned as a statement, outside a sandbox, and that have effects,
// and their descendants. Nothing else could wait for those. One is given up as soon as it is found waiting for a timer,
// for live input or for a request, since such a fibril usually loops for ever. One that waits at a channel is at rest,
// but another fibril may still wake it.
//
// Thread: the session's home.
#pragma once

#include <cstdint>
#include <memory>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

struct SessionState;

class PendingWork {
 public:
  // Returns whether it has begun another survey.
  bool look_if_due(SessionState& session);
  bool is_done() const { return findings_->equal_surveys >= equal_surveys_needed; }
  std::uint64_t next_look_ns() const { return findings_->next_look_ns; }

 private:
  // A message goes to the home of its channel and then to the receiver, so two surveys in a row could miss it.
  static constexpr unsigned equal_surveys_needed = 3;
  struct Findings {
    std::uint64_t began_ns = monotonic_ns(), next_look_ns = 0, progress = 0;
    unsigned equal_surveys = 0;  // in a row, which have found all at rest
  };
  // A survey may outlive this object.
  const std::shared_ptr<Findings> findings_ = std::make_shared<Findings>();
};

}  // namespace m31::runtime
