#include "store/records/tokens.h"

#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr char kinds[] = {'t', 'e'};  // tokens, and the latest starts of fibrils
constexpr std::size_t range_bytes = 1 + 16;

std::string range_of(char kind, const Incarnation& session) {
  std::string range{kind};
  append_u64(session.high, range);
  append_u64(session.low, range);
  return range;
}

}  // namespace

std::string epoch_key(const Token& token) {
  std::string key = range_of('e', {token.incarnation_high, token.incarnation_low});
  append_u64(token.fibril, key);
  return key;
}

std::string token_key(const Token& token) {
  std::string key = epoch_key(token);
  key[0] = 't';
  append_u32(token.sequence, key);
  return key;
}

bool is_named(const Token& token) { return token.incarnation_high != 0 || token.incarnation_low != 0; }

Result<bool> has_tokens(lmdb::Transaction& txn, const Incarnation& session) {
  auto cursor = txn.cursor(lmdb::Database::meta);
  if (!cursor) return std::unexpected(cursor.error());
  for (char kind : kinds) {
    const std::string range = range_of(kind, session);
    if (cursor->seek_at_least(range) == 0 && cursor->key().starts_with(range)) return true;
  }
  return false;
}

int remove_tokens(lmdb::Transaction& txn, const Incarnation& session, std::size_t& rows_left) {
  auto cursor = txn.cursor(lmdb::Database::meta);
  if (!cursor) return lmdb::unreadable;
  for (char kind : kinds) {
    const std::string range = range_of(kind, session);
    int code = cursor->seek_at_least(range);
    for (; code == 0 && cursor->key().starts_with(range) && rows_left > 0; --rows_left) {
      if (int failed = cursor->remove()) return failed;
      code = cursor->seek_at_least(range);
    }
    if (code != 0 && code != lmdb::not_found) return code;
  }
  return 0;
}

Result<std::vector<Incarnation>> dead_sessions(lmdb::Transaction& txn, ProcessLocks& locks, std::size_t sessions_max) {
  auto cursor = txn.cursor(lmdb::Database::meta);
  if (!cursor) return std::unexpected(cursor.error());
  std::vector<Incarnation> dead;
  for (char kind : kinds) {
    std::string from{kind};
    while (dead.size() < sessions_max && cursor->seek_at_least(from) == 0 && cursor->key().starts_with(kind)) {
      const std::string_view key = cursor->key();
      if (key.size() < range_bytes) break;
      const Incarnation session{read_u64(key.substr(1)), read_u64(key.substr(9))};
      if (!locks.is_session_held(session.high, session.low)) dead.push_back(session);
      from = key.substr(0, range_bytes);
      from.append(key.size(), '\xff');  // past all of this session's
    }
  }
  return dead;
}

}  // namespace m31::store
