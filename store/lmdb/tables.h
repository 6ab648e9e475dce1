// The databases of one transaction, for code that reads and writes many rows and is not a hot loop. The first failure
// is remembered, and after it reads find nothing and writes do nothing. So a caller checks once, at the end, before it
// believes its result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/lmdb/lmdb.h"

namespace m31::store {

using lmdb::Database;

class Tables {
 public:
  explicit Tables(lmdb::Transaction& txn) : txn_(txn) {}
  lmdb::Transaction& txn() { return txn_; }

  // The view is valid until the next write.
  std::optional<std::string_view> get(Database database, std::string_view key);
  void put(Database database, std::string_view key, std::string_view value);
  bool remove(Database database, std::string_view key);  // Returns whether the row existed.
  // Returns how many rows it has removed.
  std::size_t remove_all(Database database, std::string_view prefix, std::size_t rows_max = SIZE_MAX);
  bool has_any(Database database, std::string_view prefix);

  // Calls `visit(key, value)` for the rows whose keys begin with `prefix` and are not less than `from`, until it
  // returns false.
  template <class Visit>
  void each(Database database, std::string_view prefix, std::string_view from, Visit visit) {
    if (failure_) return;
    auto cursor = txn_.cursor(database);
    int code = cursor ? cursor->seek_at_least(std::max(prefix, from)) : lmdb::unreadable;
    while (found(code) && cursor->key().starts_with(prefix) && visit(cursor->key(), cursor->value()))
      code = cursor->next();
  }

  // These are for numbers in the database `m`. One that is absent is 0.
  std::uint64_t number(std::string_view key);
  void set_number(std::string_view key, std::uint64_t value);

  // Returns whether a code of LMDB means success, and remembers any code but that and `not_found`.
  bool found(int code);
  void damaged(std::string_view what);
  void fail(Error error);

  const std::optional<Error>& failure() const { return failure_; }
  int code() const { return code_; }  // It is 0 unless the failure is one of LMDB.
  template <class T>
  Result<T> checked(Result<T> result) const {
    if (failure_) return std::unexpected(*failure_);
    return result;
  }

 private:
  lmdb::Transaction& txn_;
  std::optional<Error> failure_;
  int code_ = 0;
};

// Returns the key of a row of `m` that belongs to a space.
std::string row_of_space(char letter, std::uint32_t space);

}  // namespace m31::store
