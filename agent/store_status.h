// The text of `m31d store status`. It is a pure function of what the replicas have said.
#pragma once

#include "runtime/shared_store/client/administration.h"

namespace m31::agent {

struct StoreStatus {
  std::string table;
  std::vector<std::string> problems;  // Each says what to do about it.
};

// REQUIRES: the survey has a principal.
StoreStatus store_status(const runtime::replication::Survey& survey);

// Returns whether the leader has yet to find out which copies of blocks are missing.
bool is_counting_copies(const runtime::replication::Survey& survey);

// Returns "" if the member holds all that the leader counts on it for. `keepers` are the names of all members that may
// keep copies. REQUIRES: the survey has a principal.
std::string why_not_caught_up(const runtime::replication::Survey& survey, const runtime::replication::MemberId& member,
                              const std::vector<std::string>& keepers);

// Returns a line for each state that a member has moved aside.
std::vector<std::string> former_state_notes(const runtime::replication::Survey& survey);

}  // namespace m31::agent
