// Locks of the processes that have a store open: whatever else a process does with the store's files, it keeps them.
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include <catch2/catch.hpp>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <thread>

#include "store/backup/store_dump.h"
#include "store/records/tokens.h"
#include "tests/store/child_process.h"
#include "tests/store/mapped_locks.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/waiting.h"

using namespace m31;
using namespace m31::tests;

namespace {

// A lock on one byte of lock.mdb that lasts as long as this does.
class ByteLock {
 public:
  ByteLock(const std::string& directory, off_t at)
      : fd_(open((directory + "/lock.mdb").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
    struct flock lock {};
    lock.l_type = F_RDLCK;
    lock.l_whence = SEEK_SET;
    lock.l_start = at;
    lock.l_len = 1;
    REQUIRE(fcntl(fd_, F_OFD_SETLK, &lock) == 0);
  }
  ~ByteLock() { close(fd_); }
  ByteLock(const ByteLock&) = delete;

 private:
  int fd_;
};

// Whether somebody's lock on byte 0 of lock.mdb says that the store is in use.
bool is_known_to_be_in_use(const std::string& directory) {
  const int fd = open((directory + "/lock.mdb").c_str(), O_RDWR | O_CLOEXEC);
  REQUIRE(fd >= 0);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_len = 1;
  REQUIRE(fcntl(fd, F_OFD_GETLK, &lock) == 0);
  close(fd);
  return lock.l_type != F_UNLCK;
}

}  // namespace

TEST_CASE("a process that reads the store's files keeps its locks") {
  TemporaryDirectory directory;
  {
    auto store = opened(directory.path());
    REQUIRE(is_known_to_be_in_use(directory.path()));
    for (const char* name : {"/lock.mdb", "/data.mdb"}) {
      std::ifstream file(directory.path() + name, std::ios::binary);
      CHECK(std::string(std::istreambuf_iterator<char>(file), {}).size() > 0);
    }
    CHECK(is_known_to_be_in_use(directory.path()));
  }
  CHECK_FALSE(is_known_to_be_in_use(directory.path()));
}

TEST_CASE("a store that another PID namespace has open is refused, with what to do") {
  TemporaryDirectory directory;
  std::optional<ByteLock> other(std::in_place, directory.path(), (off_t{1} << 33) + 4711);  // store/format.md
  auto refused = store::Store::open(directory.path());
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().code == store::ErrorCode::cannot_open);
  CHECK(refused.error().message.find("in use by another container") != std::string::npos);
  CHECK(refused.error().message.find("XDG_DATA_HOME") != std::string::npos);

  std::thread leaving([&] {
    m31::tests::let_time_pass(std::chrono::milliseconds(50));
    other.reset();
  });
  auto store = store::Store::open(directory.path());  // they were just leaving
  leaving.join();
  CHECK(store.has_value());
}

TEST_CASE("many processes of one PID namespace open a store at once") {
  TemporaryDirectory directory;
  constexpr int writer_count = 12;
  std::vector<std::unique_ptr<ChildProcess>> writers;
  writers.reserve(writer_count);
  for (int fibril = 0; fibril < writer_count; ++fibril)
    writers.push_back(std::make_unique<ChildProcess>(
        "writes until it is killed",
        std::vector<std::string>{"M31_TEST_DIRECTORY=" + directory.path(), "M31_TEST_FIBRIL=" + std::to_string(fibril),
                                 "M31_TEST_SEQUENCE=0"}));
  for (auto& writer : writers) {
    std::uint32_t done = 0;
    CHECK(writer->read_exactly(&done, sizeof done));
  }
}

TEST_CASE("takes the write lock", "[.child]") {
  const auto environment = store::lmdb::Environment::open(std::getenv("M31_TEST_DIRECTORY"), 1 << 20).value();
  REQUIRE(environment->write().has_value());
  const char done = 1;
  REQUIRE(write(ChildProcess::child_output, &done, 1) == 1);
}

// A release wakes one waiter, which then has to note that there may be more. If it is killed first, and another
// process has taken the lock meanwhile, most versions of Linux leave that note out.
TEST_CASE("a writer gets the lock although nobody wakes it") {
  TemporaryDirectory directory;
  const auto environment = store::lmdb::Environment::open(directory.path(), 1 << 20).value();
  const MappedLocks locks(directory.path());
  std::optional held(environment->write());
  const ChildProcess waiter("takes the write lock", {"M31_TEST_DIRECTORY=" + directory.path()});
  REQUIRE(eventually([&] { return MappedLocks::has_waiter(locks.of_writers()); }));
  let_time_pass(std::chrono::milliseconds(20));
  MappedLocks::word_of(locks.of_writers()) &= ~unsigned{FUTEX_WAITERS};
  held.reset();
  CHECK(eventually([&] {
    pollfd output{waiter.output(), POLLIN, 0};
    return poll(&output, 1, 0) == 1 && (output.revents & POLLIN) != 0;
  }));
}

TEST_CASE("writes and waits for its end", "[.child]") {
  auto store = opened(std::getenv("M31_TEST_DIRECTORY"));
  auto space = store->add_space(words_space());
  REQUIRE(space.has_value());
  REQUIRE(apply_one(*store, {token(1, 0), {increment(space->id, "a")}}).has_value());
  const char ready = 1;
  REQUIRE(write(ChildProcess::child_output, &ready, 1) == 1);
  pause();
}

TEST_CASE("tokens of a session that was killed go, those of sessions that live stay") {
  TemporaryDirectory directory;
  auto tokens = [&] { return store::verify(directory.path())->tokens; };
  ChildProcess child("writes and waits for its end", {"M31_TEST_DIRECTORY=" + directory.path()});
  char ready = 0;
  REQUIRE(child.read_exactly(&ready, 1));
  auto store = opened(directory.path());
  const std::uint32_t words = store->spaces()->at(0).id;
  const store::Batch mine{{.incarnation_high = 9, .incarnation_low = 9, .hash = 1}, {increment(words, "b")}};
  REQUIRE(apply_one(*store, mine).has_value());
  CHECK(store->retire_killed() == false);
  CHECK(tokens() == 2);

  child.end(SIGKILL);
  CHECK(store->retire_killed() == false);
  CHECK(tokens() == 1);
  CHECK(apply_one(*store, mine)->applied_before);
  CHECK(count_of(*store, words, "b") == 1);
}

TEST_CASE("tokens that no session holds are retired") {
  TemporaryDirectory directory;
  auto store = opened(directory.path());
  const std::uint32_t words = store->add_space(words_space())->id;
  {
    auto environment = store::lmdb::Environment::open(directory.path(), 1 << 20);
    store::Token old{.incarnation_high = 5, .incarnation_low = 5, .fibril = 1, .hash = 1};
    REQUIRE(store::lmdb::write_whole(**environment, [&](store::lmdb::Transaction& txn) {
              return txn.put(store::lmdb::Database::meta, store::token_key(old), std::string(12, '\0'));
            }).has_value());
  }
  CHECK(store->retire_killed() == false);
  CHECK(store::verify(directory.path())->tokens == 0);
  CHECK(store->count(words, {}) == 0);
}
