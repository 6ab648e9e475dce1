// Tokens of flushes in database `m` (store/format.md): what makes a batch that is applied again change nothing. A
// session's tokens are removed when it ends. Of one that was killed they stay, until somebody else who writes removes
// them: a session that lives holds a lock (process_locks.h), so its tokens are never among those.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "store/entry.h"
#include "store/lmdb/lmdb.h"
#include "store/store.h"

namespace m31::store {

std::string token_key(const Token& token);
std::string epoch_key(const Token& token);
bool is_named(const Token& token);  // a token of no incarnation is none: its batch is applied each time

Result<bool> has_tokens(lmdb::Transaction& txn, const Incarnation& session);
// Removes a session's, at most `rows_left` rows, which it counts down. Gives a code of LMDB.
int remove_tokens(lmdb::Transaction& txn, const Incarnation& session, std::size_t& rows_left);

// Sessions with tokens that live no more, at most `sessions_max`.
Result<std::vector<Incarnation>> dead_sessions(lmdb::Transaction& txn, ProcessLocks& locks, std::size_t sessions_max);

}  // namespace m31::store
