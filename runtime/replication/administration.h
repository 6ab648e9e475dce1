// What `m31d store` and `m31sh store` do to the shared store as a whole. All functions block.
#pragma once

#include "runtime/replication/connection.h"

namespace m31::runtime::replication {

// What the replicas that can be reached say about themselves.
struct Survey {
  struct Answer {
    std::string agent;
    Description description;
  };
  std::vector<Answer> answers;

  // Returns the leader, or else the replica with the most advanced log, or null if none has a state. Generations that
  // were replaced do not count, and of the others that of the first answer is taken.
  const Answer* principal() const;
  std::vector<GenerationId> live_generations() const;
  Generation successor() const;  // It returns a new generation that replaces all that were seen.
};
store::Result<Survey> survey(Routes& routes);

store::Result<void> begin_generation(Routes& routes, const std::string& agent, const BeginGeneration& order);
// Returns a file without a name that has the state as it is now.
store::Result<Fd> fetch_copy(Routes& routes);
// Replaces the contents of the store, or creates it. REQUIRES: the backup is sound.
store::Result<void> restore_shared(Routes& routes, const std::string& backup, bool may_replace);
// Waits a few seconds for the other members to take their copies, and returns the last survey.
store::Result<Survey> await_copies(Routes& routes);

}  // namespace m31::runtime::replication
