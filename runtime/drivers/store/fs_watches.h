// The operations behind fs.watch. `conditions` is None, or a tuple of the arguments that follow the space in fs.search.
// If the space is "", they are a record whose fields select it.
//
//   fs.watch     space, conditions, the stamp to go on from or None; gives a position
//   fs.changes   space, conditions, a position, ..; gives the next changes and the position after them
//
// A call of fs.changes that finds nothing waits here, for at most a minute. Thread: the store's.
#pragma once

#include <chrono>
#include <list>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

class Watches {
 public:
  using Clock = std::chrono::steady_clock;

  static bool serves(std::string_view operation) { return operation == "fs.watch" || operation == "fs.changes"; }
  void call(store::Store& store, Call call, Answer answer);
  void cancel(std::uint64_t fibril);

  bool empty() const { return waiting_.empty(); }
  // Makes the next look due at once, and those after it soon, because a commit may not be visible yet.
  void note_commit() {
    next_look_ = Clock::now();
    pause_ = first_pause;
  }
  Clock::time_point next_look() const { return next_look_; }
  // Answers the calls for which there are changes, if a look is due.
  void look(store::Store& store);

 private:
  static constexpr std::chrono::milliseconds first_pause{2}, last_pause{1000};
  struct Waiting {
    Call call;
    Answer answer;
    Clock::time_point until;
  };
  static bool try_to_answer(store::Store& store, Waiting& waiting);

  std::list<Waiting> waiting_;
  Clock::time_point next_look_;
  std::chrono::milliseconds pause_ = first_pause;
};

}  // namespace m31::runtime
