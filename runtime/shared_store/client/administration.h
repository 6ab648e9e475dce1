// What `m31d store` and `m31sh store` do to the shared store as a whole. All functions block.
#pragma once

#include "runtime/shared_store/client/connection.h"

namespace m31::runtime::replication {

// What the replicas that can be reached say about themselves.
struct Survey {
  struct Answer {
    std::string agent;
    Description description;
    FolderReport folder;
    ShardsReport shards{};
  };
  std::vector<Answer> answers;

  // Returns the leader, or else the replica with the most advanced log, or null if none has a state. Generations that
  // were replaced do not count, and of the others that of the first answer is taken.
  const Answer* principal() const;
  // A leader only notices after a second or two that it has lost its quorum, so enough voters must have answered too.
  bool has_leader() const;
  std::vector<GenerationId> live_generations() const;
  std::vector<Report> reports() const;  // of each member that has answered, or that one of those hears
  Generation successor() const;         // It returns a new generation that replaces all that were seen.
};
store::Result<Survey> survey(Routes& routes);
// Does the same, but gives a store that is only electing a leader the time to do so.
store::Result<Survey> settled_survey(Routes& routes);
// Returns the members that could keep a store but do not answer. One that has just joined is only reached once its
// address has been passed around, so they all get some time.
std::vector<std::string> await_keepers(Routes& routes);

store::Result<void> begin_generation(Routes& routes, const std::string& agent, const BeginGeneration& order);
// Returns a file without a name that has the state as it is now.
store::Result<Fd> fetch_copy(Routes& routes);

}  // namespace m31::runtime::replication
