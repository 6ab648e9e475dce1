// Reclaim: ends fibrils that wait at channels which nobody who can still run, or be woken from outside, can reach: of a session, by its
// home, now and then. They are told to the session as a warning; whoever holds their receivers gets an error, Deadlock.
// When the program itself is among them, it ends with that error, and nobody else does.
//
// Processors are never stopped. In rounds (survey.h):
//   look     each lists its waiting fibrils, with what they need and hold (wait_graph.h), and watches those channels
//   count    each tells of its channels: how many handles there are, who stands in line, what their messages hold
//            -> unreachable fibrils
//   certify  each says how many of those have not run since `look`
//            All: then none of them ran in between, so what was seen at different moments was true together, at the moment of the
//            last count; and then it stays true, for only they could change it.
//   resolve  the home ends channels that were closed, or the program (deadlock.h); otherwise:
//   condemn  each marks them: none will ever run code again, whatever wakes it
//   end      each wakes them, to their end
//
// A look costs about a microsecond for each waiting fibril; there is none without them, and looking takes at most a hundredth of
// the time, or a quarter just after a look has ended a channel. What only garbage in a heap holds counts as held,
// so heaps that hold ends are collected before, while they are few.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kernel/syntax/diagnostic.h"
#include "runtime/execution/channels/wait_graph.h"

namespace m31::runtime {

class Processor;
struct SessionState;

class Reclaim {
 public:
  // On the home, between two iterations: begins a look when it is time.
  void look_if_due(Processor& home, SessionState& session);
  std::uint64_t next_look_ns() const { return is_looking_ ? 0 : next_ns_; }   // of the monotonic clock; 0: nothing to wait for
  // Any thread: makes the next look come soon, because a fibril may be waiting for a channel that only a look can end.
  void hurry() { is_hurried_.store(true, std::memory_order_relaxed); }
  // Any thread: a query keeps its server busy until its stream has been collected, so from now on even a lone program is looked at.
  void note_query() {
    has_queries_.store(true, std::memory_order_relaxed);
    hurry();
  }

 private:
  struct Look;
  void count(std::shared_ptr<Look> look);
  void certify(std::shared_ptr<Look> look);
  void resolve(std::shared_ptr<Look> look);
  void condemn(std::shared_ptr<Look> look);
  void end(std::shared_ptr<Look> look);
  void finish(Look& look);

  std::atomic<bool> is_hurried_{false}, has_queries_{false};
  bool is_looking_ = false;
  unsigned eager_looks_ = 0;             // After a channel was ended, the next stage of a pipeline is likely to need the same.
  std::uint64_t next_ns_ = 0;            // when to look; 0: not known
  std::uint64_t last_ns_ = 0, took_ns_ = 0, pause_ns_ = 0;
};

}  // namespace m31::runtime
