// SavedCells: the rows of a durable session's code. They hold each cell as it is sent to an agent, and a restart checks
// and compiles all of them again, in order.
//
// Used on the session's processor.
#pragma once

#include <map>

#include "runtime/execution/scheduler/session_state.h"
#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/session/session_code.h"

namespace m31::runtime {

class SavedCells {
 public:
  explicit SavedCells(SessionState& session) : session_(session) {}

  // Returns the row of a cell that has been checked, for `add`. Any thread.
  static std::string row_of(std::string exported, const types::Checked& checked);
  void add(std::string row, std::uint32_t generation);        // The generation is 0 if the cell never ran.
  void note_unfinished(const types::Unfinished& unfinished);  // This is about the last cell that was added.
  void write_changes(Rows& rows);

  struct Restored {
    types::Checked last;
    std::map<std::uint32_t, const core::FnInstance*> that_ran;  // The key is the generation.
    // This build infers other types for these names. A type is null if it is not known.
    std::map<std::string, const types::Type*> retyped;
  };
  std::expected<Restored, std::string> restore(const Rows& rows, SessionCode& code, bool is_last_running);

 private:
  SessionState& session_;
  Rows added_;
  std::uint64_t sources_ = 0;
  std::size_t saved_cells_ = 0;  // of session_.cells
};

}  // namespace m31::runtime
