// SavedNames: the rows of a durable session's names and numbered results. Each is saved by itself, and only when it has
// changed. Plain data has a form that later builds can read, too.
//
// Used on the session's processor.
#pragma once

#include <set>

#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/durable/saved_state.h"
#include "runtime/sessions/session/globals.h"

namespace m31::runtime {

class SavedNames {
 public:
  explicit SavedNames(Globals& globals) : globals_(globals) {}

  // Returns a warning for each name that has changed and cannot be saved.
  std::vector<std::string> write_changes(StateWriter& writer, Rows& rows);
  // Without a reader, only plain data is restored. `retyped` has the types that this build infers differently, to
  // which the values are converted.
  // Returns the names that are lost, each with the reason.
  std::vector<std::string> restore(const Rows& rows, StateReader* reader,
                                   const std::map<std::string, const types::Type*>& retyped);

 private:
  struct Saved {
    std::uint64_t version = 0, read_version = 0;
    bool is_result = false, has_handles = false;
  };

  Globals& globals_;
  std::map<std::string, Saved, std::less<>> saved_;
  std::vector<RowKey> unrestored_;
};

}  // namespace m31::runtime
