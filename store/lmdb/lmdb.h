// A thin C++ face of LMDB; lmdb.h itself is included by lmdb.cc alone. Codes are LMDB's own (0 is success), so
// that hot loops carry an int; error_of() turns one into words.
//
// Environment: one for each directory and process, however many Stores use it (LMDB forbids a second: closing it would drop
// the first one's locks). Thread-safe. The map grows when it is full, here or in another process; nothing may read it while
// it does, which `gate` sees to: transactions hold it shared, growing takes it alone.
// A store that this process may not write to is opened for reading; write() then says why, and finds out anew each time. Writers know and
// spare what readers read by a table in lock.mdb. Who cannot write to that reads a copy while others have the store open, which
// lags behind by copy_reuse_max times as long as it takes to copy.
// Transaction, Cursor: one thread at a time. A view that they give is valid until the transaction's next write or its end.
// A write transaction waits for other processes, and puts off stop signals until its end (store/lmdb/stop_signals.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>

#include "store/lmdb/gate.h"
#include "store/lmdb/preallocation.h"
#include "store/lmdb/process_locks.h"
#include "store/lmdb/stop_signals.h"
#include "store/store.h"

struct MDB_env;
struct MDB_txn;
struct MDB_cursor;

namespace m31::store::lmdb {

inline constexpr int not_found = -30798;   // checked against lmdb.h in lmdb.cc
inline constexpr int map_full = -30792;
inline constexpr int bad_size = -30781;
inline constexpr int unreadable = 5;       // EIO: for cursors that cannot be opened
inline constexpr std::size_t key_bytes_max = 511;
inline constexpr std::size_t lock_file_bytes = 32'768;   // what LMDB needs for its table of readers
inline constexpr std::size_t page_header_bytes = 16;

// What a row with so many bytes of key and value takes of a leaf page: a header, alignment, and its place in the page's table.
constexpr std::size_t node_bytes(std::size_t row_bytes) { return 8 + row_bytes + row_bytes % 2 + 2; }

// The fixed databases: d records, h older versions, x index, y records it is behind on, m everything else, o objects (stored
// files), b their chunks (store/format.md). The others came with format 2. An older store that cannot be written to lacks them,
// and they then read as empty.
enum class Database : unsigned { records, history, index, behind, meta, objects, chunks, branches, changes, labels, labeled, sessions, authors };
inline constexpr unsigned database_count = 13;
inline constexpr std::string_view database_titles[database_count] = {"records", "history", "index", "unindexed", "catalogue", "files", "chunks",
                                                                     "branches", "changes", "labels", "label index", "sessions", "authors"};

Error error_of(int code, std::string_view doing, const std::string& directory);

class Transaction;

class Environment : public std::enable_shared_from_this<Environment> {
 public:
  static Result<std::shared_ptr<Environment>> open(const std::string& directory, std::size_t map_bytes);
  // A backup, which nobody writes to: for reading.
  static Result<std::shared_ptr<Environment>> open_file(const std::string& path);
  ~Environment();
  Environment(const Environment&) = delete;

  Result<Transaction> read();
  Result<Transaction> write();             // blocks while another process or thread writes
  // Makes the map twice as large. REQUIRES: the calling thread has no transaction.
  Result<void> grow();
  // Writes the store as it is at one moment, without its free pages; writers go on. Gives a code. REQUIRES: a transaction is open.
  int copy_to(int fd);
  // Saves one of the two syncs of a commit. A power failure may then undo the last commit, but no earlier one.
  void defer_last_sync();
  const std::string& directory() const { return directory_; }
  std::size_t map_bytes() const;
  std::size_t used_bytes() const;
  bool is_read_only();                     // to this process, as far as it is known
  ProcessLocks& process_locks() { return process_locks_; }

 private:
  friend class Transaction;
  Environment() = default;
  Result<void> open_files();
  int prepare_data_file();
  int open_library(const std::string& path, unsigned flags);
  int open_copy();
  bool is_outdated() const;
  Result<Transaction> begin(bool is_write);
  int open_databases(unsigned read_only);
  bool has(Database database) const { return databases_[static_cast<unsigned>(database)] != 0; }
  Result<void> reopen(bool is_write);
  void close_files();
  int enlarge_map(std::size_t bytes_min);
  void preallocate();

  std::string directory_;
  std::pair<std::uint64_t, std::uint64_t> identity_;   // device, inode
  bool is_known_ = false;
  std::size_t first_map_bytes_ = 0;
  Gate gate_;                              // guards what follows
  int refusal_ = 0;                        // why this process may only read: an errno
  bool is_registered_ = true;              // in the table of readers
  bool has_map_ = false;
  ProcessLocks process_locks_;
  MDB_env* env_ = nullptr;
  MDB_env* copied_ = nullptr;              // of which env_ is a copy
  std::chrono::steady_clock::time_point copy_serves_until_;
  unsigned databases_[database_count] = {};
  Preallocation preallocation_;            // guarded by LMDB's write lock
};

class Cursor {
 public:
  Cursor(Cursor&& other) noexcept : cursor_(std::exchange(other.cursor_, nullptr)), key_(other.key_), value_(other.value_) {}
  Cursor& operator=(Cursor&&) = delete;
  ~Cursor();
  int seek(std::string_view key);             // exactly there
  int seek_at_least(std::string_view key);    // there, or the next after it
  int next();
  int previous();
  std::string_view key() const { return key_; }
  std::string_view value() const { return value_; }
  int put(std::string_view key, std::string_view value);
  int append(std::string_view key, std::string_view value);   // after all that its database has
  // Of the entry the cursor stands on. REQUIRES: `key` equals key() and is not a view into the store.
  int replace(std::string_view key, std::string_view value);
  int remove();                               // the entry the cursor stands on
  int remove_next(std::size_t count);         // that entry and those after it. REQUIRES: there are so many
  std::size_t page_bytes() const;
  std::size_t leaf_pages() const;             // of its database

 private:
  friend class Transaction;
  explicit Cursor(MDB_cursor* cursor) : cursor_(cursor) {}
  int move(std::string_view key, int operation);
  MDB_cursor* cursor_ = nullptr;
  std::string_view key_, value_;
};

class Transaction {
 public:
  Transaction(Transaction&& other) noexcept;
  Transaction& operator=(Transaction&&) = delete;
  ~Transaction();                             // gives up what was not committed

  int get(Database database, std::string_view key, std::string_view& value) const;
  int put(Database database, std::string_view key, std::string_view value);
  int append(Database database, std::string_view key, std::string_view value);   // after all that it has
  int remove(Database database, std::string_view key);
  int clear(Database database);
  Result<Cursor> cursor(Database database);   // must end before the transaction
  std::uint64_t entry_count(Database database) const;
  std::uint64_t used_bytes(Database database) const;
  bool has(Database database) const { return environment_->has(database); }
  const std::string& directory() const { return environment_->directory(); }
  // Two read transactions with the same number see the same state.
  std::uint64_t number() const;
  // A transaction inside this write transaction; this one is not used while it lives.
  Result<Transaction> nested();
  int commit();                               // on disk when it returns 0; ended either way

  // Starts a running hash of the rows that add_to_digest is told of. A nested transaction passes its own on when it commits.
  void begin_digest(std::uint64_t from) { digest_ = from; }
  std::uint64_t digest() const { return digest_.value_or(0); }
  void add_to_digest(Database database, std::string_view key, std::string_view value) {
    if (digest_) digest_ = next_digest(*digest_, database, key, value);
  }

 private:
  friend class Environment;
  Transaction() = default;
  void end();
  static std::uint64_t next_digest(std::uint64_t before, Database database, std::string_view key, std::string_view value);
  std::optional<std::uint64_t> digest_;
  Transaction* outer_ = nullptr;
  std::shared_ptr<Environment> environment_;
  MDB_txn* txn_ = nullptr;
  std::shared_lock<Gate> open_;               // before txn_ in every order of ending
  std::optional<StopSignalsDeferred> deferred_;
};

// Calls `visit(key, value)` for the entries whose key begins with `prefix`, until it gives a code other than 0.
template <class Visit>
int for_each(Transaction& txn, Database database, std::string_view prefix, Visit visit) {
  auto cursor = txn.cursor(database);
  int code = cursor ? cursor->seek_at_least(prefix) : unreadable;
  for (; code == 0 && cursor->key().starts_with(prefix); code = cursor->next())
    if (const int stop = visit(cursor->key(), cursor->value())) return stop;
  return code == not_found ? 0 : code;
}

// Runs `body`, which gives a code of LMDB, in write transactions until one commits, enlarging the map when it is full.
Result<void> write_whole(Environment& environment, const std::function<int(Transaction&)>& body);

}  // namespace m31::store::lmdb
