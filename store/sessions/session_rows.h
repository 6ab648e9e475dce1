// The rows of the database `sessions` (store/format.md).
//
// A change of a session that has another owner is refused as `conflict`, and one of a session that has ended as
// `not_found`.
#pragma once

#include <functional>

#include "store/entry.h"
#include "store/lmdb/tables.h"

namespace m31::store {

Result<void> adopt_session(Tables& tables, const AdoptSession& change);
// Returns the head of the session, if its present owner has signed the change.
Result<SessionHead> head_of_signer(Tables& tables, const NameServices& change);
Result<void> stage_pieces(Tables& tables, const StagePieces& change);
// `apply_writes` applies the batches of the change.
Result<Outcome> commit_checkpoint(Tables& tables, const CommitCheckpoint& change,
                                  const std::function<Result<Outcome>()>& apply_writes);
void end_session(Tables& tables, const EndSession& change);
// A store that goes back in time must not resume a session, which would repeat calls that it has made since.
void end_all_sessions(Tables& tables);

Result<SessionPage> read_session(Tables& tables, const std::string& name, const std::optional<std::string>& from);

}  // namespace m31::store
