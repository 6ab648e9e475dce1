// EventLog: what a session has said and no front end has shown yet, numbered.
//
//   first ... sent, not heard ... next to send ... in memory ... in the spool file ... end
//
// Nothing is ever dropped. While a front end is attached, the session waits for it, as for a pipe. Without one, entries
// go to a file, and the session waits only when that has 1 GiB or the disk is full. Thread: any.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include "runtime/base/io/fd.h"
#include "runtime/sessions/remote/saved_output.h"
#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

class EventLog {
 public:
  struct Position {
    std::uint64_t first = 1, next = 1, unsent = 1, end = 1;  // unsent: the first that no front end was ever sent
  };

  explicit EventLog(Fd spool) : spool_(std::move(spool)) {}

  // Before the first entry: numbers them from `first` on, and gives a copy of each to `saved`.
  void begin_durably(std::uint64_t first, SavedOutput& saved);
  void append(std::string entry, bool may_wait);
  void close();  // nobody waits from now on

  Position position();
  void attach(std::uint64_t next);  // sends from there on, or from the first that is kept
  void detach();
  bool is_attached();
  attach::Entries take();  // to be sent now
  void heard(std::uint64_t next);

 private:
  bool try_append(std::string& entry);
  bool place_overflow();
  void read_spool();

  std::mutex mutex_;
  std::condition_variable has_room_;
  Position at_;
  std::deque<std::string> entries_;   // from `first` on
  std::size_t bytes_ = 0;             // of them
  std::deque<std::string> overflow_;  // behind the spool: those that have no room yet
  SavedOutput* saved_ = nullptr;
  const Fd spool_;
  off_t spool_read_ = 0, spool_end_ = 0;
  bool is_attached_ = false, is_closed_ = false;
};

}  // namespace m31::runtime
