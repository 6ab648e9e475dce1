#include "store/lmdb/lmdb.h"

#include <fcntl.h>
#include <lmdb.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>

#include "kernel/base/ensure.h"
#include "store/lmdb/key.h"
#include "store/lmdb/temporary_copy.h"

// What LMDB calls instead of fcntl (CMakeLists.txt). The locks that it asks for belong to a process, which loses them when it closes any
// descriptor of lock.mdb: the next process then believes itself alone, and makes the mutexes anew that others hold. Those that
// belong to the open file stay, and both kinds respect each other.
extern "C" int m31_lmdb_fcntl(int fd, int command, void* lock);
extern "C" int m31_lmdb_fcntl(int fd, int command, void* lock) {
  switch (command) {
    case F_SETLK: return fcntl(fd, F_OFD_SETLK, lock);
    case F_SETLKW: return fcntl(fd, F_OFD_SETLKW, lock);
    case F_GETLK: return fcntl(fd, F_OFD_GETLK, lock);
    default: return fcntl(fd, command, lock);
  }
}

namespace {
// This is only for the next lock. To repair the write lock of a dead process, LMDB goes on to lock the table of readers,
// and if that failed, it would leave the write lock unusable for all processes.
thread_local bool lmdb_may_wait = true;
}

// LMDB calls this instead of pthread_mutex_lock (CMakeLists.txt), and passes an EBUSY on to its caller.
extern "C" int m31_lmdb_mutex_lock(pthread_mutex_t* mutex);
extern "C" int m31_lmdb_mutex_lock(pthread_mutex_t* mutex) {
  if (!std::exchange(lmdb_may_wait, true)) return pthread_mutex_trylock(mutex);
  // A release wakes one waiter, which has to pass that on. If it is killed first, most versions of Linux may leave the
  // others asleep beside a free lock, so they also look by themselves.
  constexpr long look_every_ns = 200'000'000, second_ns = 1'000'000'000;
  for (;;) {
    timespec until{};
    clock_gettime(CLOCK_REALTIME, &until);
    until = {until.tv_sec + (until.tv_nsec + look_every_ns) / second_ns, (until.tv_nsec + look_every_ns) % second_ns};
    const int code = pthread_mutex_timedlock(mutex, &until);
#ifdef __SANITIZE_THREAD__
    // ThreadSanitizer does not notice that this function has taken the lock of a dead owner, and would report its release.
    if (code == EOWNERDEAD) {
      __tsan_mutex_pre_lock(mutex, __tsan_mutex_try_lock);
      __tsan_mutex_post_lock(mutex, __tsan_mutex_try_lock, 0);
    }
#endif
    if (code != ETIMEDOUT) return code;
  }
}

namespace m31::store::lmdb {
namespace {

static_assert(not_found == MDB_NOTFOUND && map_full == MDB_MAP_FULL && bad_size == MDB_BAD_VALSIZE && unreadable == EIO);

constexpr unsigned readers_max = 510;
constexpr std::size_t map_bytes_min = std::size_t{64} << 20;
constexpr std::size_t spare_bytes = std::size_t{64} << 20;   // of address space, that a larger map leaves to the rest of the program

constexpr int copy_reuse_max = 10;

constexpr const char* database_names[database_count] = {"d", "h", "x", "y", "m", "o", "b", "branches", "changes", "labels", "labeled", "sessions",
                                                        "authors"};

MDB_val value_of(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
std::string_view view_of(const MDB_val& value) { return {static_cast<const char*>(value.mv_data), value.mv_size}; }

MDB_stat stat_of(MDB_cursor* cursor) {
  MDB_stat stat{};
  mdb_stat(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), &stat);
  return stat;
}

std::uint64_t word_of(const MDB_val* key, std::size_t at) { return read_u64({static_cast<const char*>(key->mv_data) + at, 8}); }

// REQUIRES: the bytes before `from` are equal.
[[gnu::noinline]] int compare_rest(const MDB_val* a, const MDB_val* b, std::size_t from) {
  const std::size_t size = std::min(a->mv_size, b->mv_size);
  if (size < 8) return view_of(*a).compare(view_of(*b));
  for (; from < size; from += 8) {
    const std::size_t at = std::min(from, size - 8);
    if (const std::uint64_t x = word_of(a, at), y = word_of(b, at); x != y) return x < y ? -1 : 1;
  }
  return static_cast<int>(a->mv_size) - static_cast<int>(b->mv_size);
}

// The order of memcmp, which is LMDB's own, by words: the first two decide most pairs.
int compare_keys(const MDB_val* a, const MDB_val* b) {
  if (a->mv_size < 16 || b->mv_size < 16) return compare_rest(a, b, 0);
  const std::size_t at = word_of(a, 0) == word_of(b, 0) ? 8 : 0;
  const std::uint64_t x = word_of(a, at), y = word_of(b, at);
  if (x == y) return compare_rest(a, b, 16);
  return x < y ? -1 : 1;
}

// Returns the number of the newest commit in the data file, which readers may not have been told of yet.
std::size_t last_commit(MDB_env* env) {
  MDB_envinfo info{};
  mdb_env_info(env, &info);
  return info.me_last_txnid;
}

// A writer that is killed during the last sync of a commit leaves it in data.mdb without announcing it in lock.mdb. LMDB repairs that
// only when the write lock is next taken, so a program could find the write missing, repeat it, and end up with both. A reader that is
// behind the file therefore takes the lock, unless a live writer holds it and will announce the commit itself.
int begin_reading(MDB_env* env, MDB_txn** txn) {
  const std::size_t written = last_commit(env);
  const int code = mdb_txn_begin(env, nullptr, MDB_RDONLY, txn);
  if (code != 0 || mdb_txn_id(*txn) >= written) return code;
  mdb_txn_abort(*txn);
  lmdb_may_wait = false;
  if (mdb_txn_begin(env, nullptr, 0, txn) == 0) mdb_txn_abort(*txn);
  lmdb_may_wait = true;
  return mdb_txn_begin(env, nullptr, MDB_RDONLY, txn);
}

// The environments of this process, by the directory's identity.
struct Known {
  std::mutex mutex;
  std::condition_variable closed;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::weak_ptr<Environment>> environments;
};
Known& known() {
  static Known* the = new Known;
  return *the;
}

bool identity(const std::string& path, std::pair<std::uint64_t, std::uint64_t>& id) {
  struct stat status;
  if (stat(path.c_str(), &status) != 0) return false;
  id = {status.st_dev, status.st_ino};
  return true;
}

}  // namespace

Error error_of(int code, std::string_view doing, const std::string& directory) {
  std::string where = std::string(doing) + " the store in " + directory;
  switch (code) {
    case EACCES:
    case EPERM:
    case EROFS:
      return {ErrorCode::not_writable, where + ": " + std::strerror(code) + "; make the directory writable or choose another"};
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
    case MDB_MAP_FULL:
      return {ErrorCode::full, where + ": no space is left (" + mdb_strerror(code) + "); acknowledged writes are kept; free some space and try again"};
    case ENOMEM:
      return {ErrorCode::no_memory, where + ": there is not enough address space or memory (" + std::strerror(code) +
                                        "); acknowledged writes are kept; raise the limit (ulimit -v) and try again"};
    case EIO:
      return {ErrorCode::io, where + ": the disk failed or is full (" + std::strerror(code) + "); acknowledged writes are kept"};
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
      return {ErrorCode::damaged, where + ": its file is damaged (" + mdb_strerror(code) + ")"};
    case MDB_PANIC:
      return {ErrorCode::io, where + ": an earlier write failed half-way; acknowledged writes are kept; restart the program"};
    case MDB_VERSION_MISMATCH:
      return {ErrorCode::newer_format, where + ": its file was written by another version of LMDB"};
    default: return {ErrorCode::io, where + ": " + mdb_strerror(code)};
  }
}

Result<std::shared_ptr<Environment>> Environment::open(const std::string& directory, std::size_t map_bytes) {
  Known& k = known();
  std::unique_lock lock(k.mutex);
  std::pair<std::uint64_t, std::uint64_t> id;
  if (!identity(directory, id)) return std::unexpected(error_of(errno, "cannot open", directory));
  for (auto found = k.environments.find(id); found != k.environments.end(); found = k.environments.find(id)) {
    if (auto shared = found->second.lock()) return shared;
    k.closed.wait(lock);   // its last user is just closing it
  }

  std::shared_ptr<Environment> made(new Environment);
  made->directory_ = directory;
  made->first_map_bytes_ = map_bytes;
  if (auto opened = made->open_files(); !opened) return std::unexpected(opened.error());
  k.environments[id] = made;
  made->identity_ = id;
  made->is_known_ = true;
  return made;
}

Result<std::shared_ptr<Environment>> Environment::open_file(const std::string& path) {
  std::shared_ptr<Environment> made(new Environment);
  made->directory_ = path;
  made->refusal_ = EROFS;
  int code = made->open_library(path, MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK);
  struct stat status{};
  if (code == 0 && stat(path.c_str(), &status) == 0 && static_cast<std::size_t>(status.st_size) < made->used_bytes())
    return std::unexpected(Error{ErrorCode::damaged, path + " is cut off: it has " + std::to_string(status.st_size) + " of " + std::to_string(made->used_bytes()) + " bytes"});
  if (code == 0) code = made->open_databases(MDB_RDONLY);
  if (code == MDB_INVALID || code == MDB_NOTFOUND || code == EBADF) return std::unexpected(Error{ErrorCode::damaged, path + " is not a backup of a store, or is damaged"});
  if (code) return std::unexpected(error_of(code, "cannot open", path));
  return made;
}

void Environment::defer_last_sync() { mdb_env_set_flags(env_, MDB_NOMETASYNC, 1); }

int Environment::copy_to(int fd) {
  return mdb_env_copyfd2(env_, fd, MDB_CP_COMPACT);
}

// LMDB writes the first two pages of a new data.mdb, and does not know its own file again when the disk had room for one. So the room is taken
// before, and such a file begins anew: there was never anything in it.
int Environment::prepare_data_file() {
  const std::string path = directory_ + "/data.mdb";
  const off_t page_bytes = getpagesize(), head_bytes = 2 * page_bytes;
  struct stat status{};
  if (stat(path.c_str(), &status) == 0 && status.st_size >= head_bytes) return 0;
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return errno;
  if (status.st_size == page_bytes && process_locks_.lock_alone()) {
    constexpr off_t magic_at = 16;
    constexpr std::uint32_t lmdb_magic = 0xbeefc0de;
    std::uint32_t magic = 0;
    if (fstat(fd, &status) == 0 && status.st_size == page_bytes && pread(fd, &magic, sizeof magic, magic_at) == sizeof magic && magic == lmdb_magic)
      (void)!ftruncate(fd, 0);
    process_locks_.unlock_alone();
  }
  const int code = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, head_bytes) == 0 ? 0 : errno;
  close(fd);
  return code == ENOSPC || code == EDQUOT ? code : 0;   // not every file system can do it
}

// REQUIRES: no other thread uses the environment, and the library has none of its files open.
Result<void> Environment::open_files() {
  auto failed = [&](int code) { return std::unexpected(error_of(code, "cannot open", directory_)); };
  int code = process_locks_.open(directory_ + "/lock.mdb", lock_file_bytes);
  is_registered_ = code == 0;
  if (code == 0) code = process_locks_.enter_namespace();
  if (code == EBUSY)
    return std::unexpected(Error{ErrorCode::cannot_open, "the store in " + directory_ + " is in use by another container; processes of different containers " +
                                                             "cannot share one: give this one a directory of its own (XDG_DATA_HOME), or run both in one PID namespace"});
  if (code == 0) code = prepare_data_file();
  if (code == 0) code = open_library(directory_, 0);
  // After a restore that this process waited for, the first one to be alone makes lock.mdb anew.
  for (int attempt = 0; code == MDB_INVALID && attempt < 5; ++attempt) {
    usleep(1000 + 100 * static_cast<unsigned>(getpid() % 100));
    code = open_library(directory_, 0);
  }
  refusal_ = 0;
  if (code == EACCES || code == EPERM || code == EROFS || code == ENOSPC || code == EDQUOT) {
    refusal_ = code;
    code = open_library(directory_, MDB_RDONLY | (is_registered_ ? 0 : MDB_NOLOCK));
    if (code == 0 && !is_registered_ && process_locks_.may_be_in_use()) code = open_copy();
    if (code == EBUSY)
      return std::unexpected(Error{ErrorCode::io, "cannot read the store in " + directory_ + ": other processes change it faster than it can be copied, and " +
                                                      "lock.mdb is not writable here, so they cannot be made to preserve the pages being read; try again"});
    if (code == ENOENT || code == EBADF) code = refusal_;   // there is none yet, or an empty file
  }
  if (code) return failed(code);
  int dead = 0;
  mdb_reader_check(env_, &dead);
  code = open_databases(MDB_RDONLY);   // a reader need not wait for who writes
  if (code == MDB_NOTFOUND) code = refusal_ ? refusal_ : open_databases(0);
  if (code == 0) return {};
  close_files();
  return failed(code);
}

// Where address space is limited, the map begins smaller, and leaves half of it to the rest of the program.
int Environment::open_library(const std::string& path, unsigned flags) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  getrlimit(RLIMIT_AS, &limit);
  std::size_t wanted = first_map_bytes_;
  while (wanted > map_bytes_min && wanted > limit.rlim_cur / 2) wanted /= 2;
  for (;; wanted /= 2) {
    int code = mdb_env_create(&env_);
    if (code) return code;
    mdb_env_set_maxdbs(env_, database_count);
    mdb_env_set_maxreaders(env_, readers_max);
    code = mdb_env_set_mapsize(env_, wanted);
    if (code == 0) code = mdb_env_open(env_, path.c_str(), flags | MDB_NOTLS, 0600);
    has_map_ = code == 0;
    if (has_map_) {
      int data = -1;                       // which LMDB leaves open to the programs that this one starts
      mdb_env_get_fd(env_, &data);
      fcntl(data, F_SETFD, FD_CLOEXEC);
      return 0;
    }
    mdb_env_close(std::exchange(env_, nullptr));
    if (code != ENOMEM || wanted <= map_bytes_min) return code;
  }
}

// From the library's files to a copy of them as they were at one moment. A writer may use pages again that only older snapshots than the one
// before its own need: so the copy is whole if no more than one commit came after the one that it begins with.
int Environment::open_copy() {
  constexpr int attempts_max = 20;
  copied_ = std::exchange(env_, nullptr);
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    const auto begun = std::chrono::steady_clock::now();
    std::string path;
    if (int code = copy_to_temporary(directory_ + "/data.mdb", 2 * static_cast<std::size_t>(getpagesize()), path)) return code;
    const int code = open_library(path, MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK);
    unlink(path.c_str());
    if (code) return code;
    const auto now = std::chrono::steady_clock::now();
    copy_serves_until_ = now + copy_reuse_max * (now - begun);
    if (last_commit(copied_) <= last_commit(env_) + 1) return 0;
    has_map_ = false;
    mdb_env_close(std::exchange(env_, nullptr));
  }
  return EBUSY;
}

// Of a store that is read without the table of readers.
bool Environment::is_outdated() const {
  if (is_registered_ || !has_map_) return false;
  if (!copied_) return process_locks_.may_be_in_use();
  if (std::chrono::steady_clock::now() < copy_serves_until_) return false;
  return last_commit(env_) != last_commit(copied_);
}

void Environment::close_files() {
  has_map_ = false;
  mdb_env_close(std::exchange(copied_, nullptr));
  mdb_env_close(std::exchange(env_, nullptr));
}

// For a transaction that cannot begin as things are. A disk may have room by now, and a file other rights.
Result<void> Environment::reopen(bool is_write) {
  std::unique_lock alone(gate_);
  const auto refused = [&] { return std::unexpected(error_of(refusal_, "cannot write to", directory_)); };
  if (has_map_ && is_write && refusal_ && access((directory_ + "/data.mdb").c_str(), W_OK) != 0) return refused();
  if (has_map_ && !(is_write && refusal_) && !is_outdated()) return {};   // another thread was here
  close_files();
  if (auto opened = open_files(); !opened) return opened;
  if (is_write && refusal_) return refused();
  return {};
}

int Environment::open_databases(unsigned read_only) {
  std::optional<StopSignalsDeferred> deferred;
  if (!read_only) deferred.emplace();
  MDB_txn* txn = nullptr;
  int code = mdb_txn_begin(env_, nullptr, read_only, &txn);
  if (code == MDB_MAP_RESIZED) {
    if (int failed = enlarge_map(used_bytes())) return failed;
    code = mdb_txn_begin(env_, nullptr, read_only, &txn);
  }
  if (code) return code;
  for (unsigned i = 0; i < database_count && !code; ++i) {
    code = mdb_dbi_open(txn, database_names[i], read_only ? 0 : MDB_CREATE, &databases_[i]);
    if (code == 0) code = mdb_set_compare(txn, databases_[i], compare_keys);
    if (code != MDB_NOTFOUND || !refusal_ || i < static_cast<unsigned>(Database::branches)) continue;
    databases_[i] = 0;
    code = 0;
  }
  if (code) {
    mdb_txn_abort(txn);
    return code;
  }
  return mdb_txn_commit(txn);
}

Environment::~Environment() {
  if (!is_known_) {
    close_files();
    return;
  }
  std::lock_guard lock(known().mutex);
  close_files();
  known().environments.erase(identity_);
  known().closed.notify_all();
}

bool Environment::is_read_only() {
  std::shared_lock open(gate_);
  return refusal_ != 0;
}

std::size_t Environment::map_bytes() const {
  MDB_envinfo info{};
  mdb_env_info(env_, &info);
  return info.me_mapsize;
}

std::size_t Environment::used_bytes() const {
  MDB_envinfo info{};
  MDB_stat stat{};
  mdb_env_info(env_, &info);
  mdb_env_stat(env_, &stat);
  return (info.me_last_pgno + 1) * stat.ms_psize;
}

// To twice its size, or to `bytes_min` if address space does not suffice for that. LMDB gives the old map back before it asks for the new
// one, and has none when that fails: so the room is asked for before. REQUIRES: no transaction is open.
int Environment::enlarge_map(std::size_t bytes_min) {
  const std::size_t before = map_bytes();
  for (std::size_t wanted : {std::max(before * 2, bytes_min), bytes_min}) {
    if (wanted <= before) return 0;
    const std::size_t asked = wanted - before + spare_bytes;
    void* trial = mmap(nullptr, asked, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (trial == MAP_FAILED) continue;
    munmap(trial, asked);
    const int code = mdb_env_set_mapsize(env_, wanted);
    has_map_ = code == 0;
    return code;
  }
  return ENOMEM;
}

void Environment::preallocate() {
  int data = -1;
  if (mdb_env_get_fd(env_, &data) == 0) preallocation_.before_commit(data, used_bytes());
}

Result<void> Environment::grow() {
  int code = 0;
  {
    std::unique_lock alone(gate_);
    int dead = 0;
    mdb_reader_check(env_, &dead);   // dead readers pin pages that could be used again
    if (has_map_) code = enlarge_map(map_bytes() * 2);
  }
  if (code) return std::unexpected(error_of(code, "cannot enlarge", directory_));
  return {};
}

Result<Transaction> Environment::begin(bool is_write) {
  Transaction transaction;
  if (is_write) transaction.deferred_.emplace();
  constexpr int attempts_max = 8;
  for (int attempt = 0;; ++attempt) {
    transaction.open_ = std::shared_lock(gate_);
    if (attempt < attempts_max && (!has_map_ || (is_write && refusal_) || is_outdated())) {
      transaction.open_.unlock();
      if (auto again = reopen(is_write); !again) return std::unexpected(again.error());
      continue;
    }
    int code = ENOMEM;
    if (has_map_) code = is_write ? mdb_txn_begin(env_, nullptr, 0, &transaction.txn_) : begin_reading(env_, &transaction.txn_);
    if (code == 0) break;
    transaction.txn_ = nullptr;
    transaction.open_.unlock();
    if (attempt < attempts_max && code == MDB_MAP_RESIZED) {   // another process made the map larger: follow it
      std::unique_lock alone(gate_);
      if (int failed = has_map_ ? enlarge_map(used_bytes()) : 0) return std::unexpected(error_of(failed, "cannot enlarge the map of", directory_));
    } else if (attempt < attempts_max && code == MDB_READERS_FULL) {
      int dead = 0;
      std::shared_lock open(gate_);
      mdb_reader_check(env_, &dead);
      if (!dead) return std::unexpected(Error{ErrorCode::io, "the store in " + directory_ + " has too many readers at once; try again"});
    } else {
      return std::unexpected(error_of(code, is_write ? "cannot write to" : "cannot read", directory_));
    }
  }
  transaction.environment_ = shared_from_this();
  return transaction;
}

Result<Transaction> Environment::read() { return begin(false); }
Result<Transaction> Environment::write() { return begin(true); }

Cursor::~Cursor() {
  if (cursor_) mdb_cursor_close(cursor_);
}

int Cursor::move(std::string_view key, int operation) {
  if (!cursor_) return not_found;
  MDB_val k = value_of(key), v;
  int code = mdb_cursor_get(cursor_, &k, &v, static_cast<MDB_cursor_op>(operation));
  if (code == 0) {
    key_ = view_of(k);
    value_ = view_of(v);
  }
  return code;
}

int Cursor::seek(std::string_view key) { return move(key, MDB_SET_KEY); }
int Cursor::seek_at_least(std::string_view key) { return move(key, key.empty() ? MDB_FIRST : MDB_SET_RANGE); }
int Cursor::next() { return move({}, MDB_NEXT); }
int Cursor::previous() { return move({}, MDB_PREV); }

int Cursor::put(std::string_view key, std::string_view value) {
  MDB_val k = value_of(key), v = value_of(value);
  return mdb_cursor_put(cursor_, &k, &v, 0);
}

int Cursor::append(std::string_view key, std::string_view value) {
  MDB_val k = value_of(key), v = value_of(value);
  return mdb_cursor_put(cursor_, &k, &v, MDB_APPEND);
}

int Cursor::replace(std::string_view key, std::string_view value) {
  MDB_val k = value_of(key), v = value_of(value);
  return mdb_cursor_put(cursor_, &k, &v, MDB_CURRENT);
}

int Cursor::remove() { return mdb_cursor_del(cursor_, 0); }

// After a removal LMDB's cursor stands on the following entry, and the next step only confirms that.
int Cursor::remove_next(std::size_t count) {
  int code = 0;
  for (std::size_t i = 0; code == 0 && i < count; ++i)
    if (i == 0 || (code = next()) == 0) code = remove();
  return code;
}

std::size_t Cursor::page_bytes() const { return stat_of(cursor_).ms_psize; }
std::size_t Cursor::leaf_pages() const { return stat_of(cursor_).ms_leaf_pages; }

Transaction::Transaction(Transaction&& other) noexcept
    : environment_(std::move(other.environment_)), txn_(std::exchange(other.txn_, nullptr)), open_(std::move(other.open_)) {
  digest_ = other.digest_;
  outer_ = other.outer_;
  if (other.deferred_) {   // the new one begins before the old one ends
    deferred_.emplace();
    other.deferred_.reset();
  }
}

Transaction::~Transaction() {
  if (txn_) mdb_txn_abort(txn_);
  end();
}

void Transaction::end() {
  txn_ = nullptr;
  if (open_.owns_lock()) open_.unlock();
  deferred_.reset();
}

int Transaction::get(Database database, std::string_view key, std::string_view& value) const {
  if (!has(database)) return not_found;
  MDB_val k = value_of(key), v;
  int code = mdb_get(txn_, environment_->databases_[static_cast<unsigned>(database)], &k, &v);
  if (code == 0) value = view_of(v);
  return code;
}

int Transaction::put(Database database, std::string_view key, std::string_view value) {
  MDB_val k = value_of(key), v = value_of(value);
  return mdb_put(txn_, environment_->databases_[static_cast<unsigned>(database)], &k, &v, 0);
}

int Transaction::append(Database database, std::string_view key, std::string_view value) {
  MDB_val k = value_of(key), v = value_of(value);
  return mdb_put(txn_, environment_->databases_[static_cast<unsigned>(database)], &k, &v, MDB_APPEND);
}

int Transaction::clear(Database database) { return mdb_drop(txn_, environment_->databases_[static_cast<unsigned>(database)], 0); }

int Transaction::remove(Database database, std::string_view key) {
  MDB_val k = value_of(key);
  return mdb_del(txn_, environment_->databases_[static_cast<unsigned>(database)], &k, nullptr);
}

Result<Cursor> Transaction::cursor(Database database) {
  MDB_cursor* cursor = nullptr;
  if (!has(database)) return Cursor(cursor);
  if (int code = mdb_cursor_open(txn_, environment_->databases_[static_cast<unsigned>(database)], &cursor))
    return std::unexpected(error_of(code, "cannot read", environment_->directory_));
  return Cursor(cursor);
}

std::uint64_t Transaction::entry_count(Database database) const {
  MDB_stat stat{};
  if (has(database)) mdb_stat(txn_, environment_->databases_[static_cast<unsigned>(database)], &stat);
  return stat.ms_entries;
}

std::uint64_t Transaction::used_bytes(Database database) const {
  MDB_stat stat{};
  if (has(database)) mdb_stat(txn_, environment_->databases_[static_cast<unsigned>(database)], &stat);
  return (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
}

std::uint64_t Transaction::number() const { return mdb_txn_id(txn_); }

Result<Transaction> Transaction::nested() {
  Transaction inner;
  if (int code = mdb_txn_begin(environment_->env_, txn_, 0, &inner.txn_)) {
    inner.txn_ = nullptr;
    return std::unexpected(error_of(code, "cannot write to", environment_->directory_));
  }
  inner.environment_ = environment_;
  inner.digest_ = digest_;
  inner.outer_ = this;
  return inner;
}

int Transaction::commit() {
  ENSURE(txn_ != nullptr);
  if (deferred_) environment_->preallocate();   // it writes, and is not nested
  int code = mdb_txn_commit(txn_);
  if (outer_) outer_->digest_ = digest_;
  end();
  return code;
}

std::uint64_t Transaction::next_digest(std::uint64_t before, Database database, std::string_view key, std::string_view value) {
  const std::uint64_t with_key = XXH3_64bits_withSeed(key.data(), key.size(), before + static_cast<unsigned>(database));
  return XXH3_64bits_withSeed(value.data(), value.size(), with_key);
}

Result<void> write_whole(Environment& environment, const std::function<int(Transaction&)>& body) {
  constexpr int attempts_max = 40;   // each doubles the map
  for (int attempt = 0;; ++attempt) {
    int code = 0;
    {
      auto txn = environment.write();
      if (!txn) return std::unexpected(txn.error());
      code = body(*txn);
      if (code == 0) code = txn->commit();
    }
    if (code == 0) return {};
    if (code != map_full || attempt >= attempts_max) return std::unexpected(error_of(code, "cannot write to", environment.directory()));
    if (auto grown = environment.grow(); !grown) return grown;
  }
}

}  // namespace m31::store::lmdb
