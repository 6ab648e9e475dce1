#include "store/lmdb/tables.h"

#include "store/lmdb/key.h"

namespace m31::store {

bool Tables::found(int code) {
  if (code != 0 && code != lmdb::not_found && !failure_) {
    code_ = code;
    failure_ = lmdb::error_of(code, "cannot read", txn_.directory());
  }
  return code == 0 && !failure_;
}

void Tables::fail(Error error) {
  if (!failure_) failure_ = std::move(error);
}

void Tables::damaged(std::string_view what) {
  fail({ErrorCode::damaged, "the store in " + txn_.directory() + " is damaged: " + std::string(what)});
}

std::optional<std::string_view> Tables::get(Database database, std::string_view key) {
  std::string_view value;
  if (failure_ || !found(txn_.get(database, key, value))) return std::nullopt;
  return value;
}

void Tables::put(Database database, std::string_view key, std::string_view value) {
  txn_.add_to_digest(database, key, value);
  if (!failure_) found(txn_.put(database, key, value));
}

bool Tables::remove(Database database, std::string_view key) {
  const bool existed = !failure_ && found(txn_.remove(database, key));
  if (existed) txn_.add_to_digest(database, key, {});
  return existed;
}

std::size_t Tables::remove_all(Database database, std::string_view prefix, std::size_t rows_max) {
  if (failure_) return 0;
  auto cursor = txn_.cursor(database);
  std::size_t removed = 0;
  int code = cursor ? cursor->seek_at_least(prefix) : lmdb::unreadable;
  for (; found(code) && removed < rows_max && cursor->key().starts_with(prefix); ++removed) {
    txn_.add_to_digest(database, cursor->key(), {});
    code = cursor->remove();
    if (code == 0) code = cursor->seek_at_least(prefix);
  }
  return removed;
}

bool Tables::has_any(Database database, std::string_view prefix) {
  bool has = false;
  each(database, prefix, {}, [&](std::string_view, std::string_view) {
    has = true;
    return false;
  });
  return has;
}

std::uint64_t Tables::number(std::string_view key) {
  const auto bytes = get(Database::meta, key);
  if (!bytes) return 0;
  if (bytes->size() == 8) return read_u64(*bytes);
  damaged("a number has the wrong size");
  return 0;
}

void Tables::set_number(std::string_view key, std::uint64_t value) {
  std::string bytes;
  append_u64(value, bytes);
  put(Database::meta, key, bytes);
}

std::string row_of_space(char letter, std::uint32_t space) {
  std::string key{letter};
  append_u32(space, key);
  return key;
}

}  // namespace m31::store
