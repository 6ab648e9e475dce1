// SandboxRows: the rows of the sandboxes to which any other row refers, and of the names that `net.alias` has given.
// What the sandboxes have used up changes all the time, so one small row has that for all of them.
//
// A sandbox that cannot be saved, such as one that records, is restored as one that has ended with Unknown. So no
// fibril ever goes on outside its sandbox.
#pragma once

#include <map>
#include <set>

#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/durable/saved_state.h"

namespace m31::runtime {

class SandboxRows {
 public:
  explicit SandboxRows(SessionState& session) : session_(session) {}

  void refer_to(Sandbox& sandbox);
  void changed(Sandbox* sandbox);                       // Null stands for the aliases of the session itself.
  bool write_changes(StateWriter& writer, Rows& rows);  // Returns whether there were any.
  void write_usage(Rows& rows);                         // It also removes the sandboxes that have gone.

  // Hooks and aliases may hold channels and sandboxes, so they are added once all of those have been made.
  void make_all(const Rows& rows, StateReader& reader);
  void fill_all(const Rows& rows, StateReader& reader);

 private:
  bool is_held_by_others(Sandbox& sandbox);

  SessionState& session_;
  std::map<std::uint64_t, std::shared_ptr<Sandbox>> known_;
  std::set<std::uint64_t> changed_;
  std::string usage_;
};

}  // namespace m31::runtime
