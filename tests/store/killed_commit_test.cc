// LMDB commits in two steps: it writes data.mdb, and then announces the commit to readers in lock.mdb. These tests
// halt a writer between the steps, while this process keeps the store open.
#include <unistd.h>
#include <catch2/catch.hpp>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <string>
#include <thread>

#include "store/lmdb/lmdb.h"
#include "tests/store/child_process.h"
#include "tests/store/mapped_locks.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/waiting.h"

using namespace m31;
using namespace m31::tests;

namespace {

constexpr std::size_t first_map_bytes = 1 << 20;

// Holds the mutex whenever nobody else wants it, like a reader that is preempted again and again.
void hog(pthread_mutex_t& mutex, std::atomic<bool>& has_begun, const std::atomic<bool>& is_over) {
  constexpr int spins_max = 1'000'000;
  while (!is_over) {
    while (pthread_mutex_trylock(&mutex) != 0) continue;
    has_begun = true;
    while (!is_over && !MappedLocks::has_waiter(mutex)) std::this_thread::yield();
    pthread_mutex_unlock(&mutex);
    for (int spins = 0; spins < spins_max && MappedLocks::word_of(mutex) == 0;) ++spins;
  }
}

}  // namespace

// A signal cannot be aimed at the moment between the steps. So the child commits, takes the write lock again, and
// restores the lock.mdb that it saw under that lock before the commit.
TEST_CASE("halts before it announces a commit", "[.child]") {
  const std::string directory = std::getenv("M31_TEST_DIRECTORY");
  const int other_words = std::stoi(std::getenv("M31_TEST_WORDS"));
  auto store = opened(directory, 64 * first_map_bytes);
  const std::uint32_t space = store->spaces()->at(0).id;
  store::Batch batch{{}, {increment(space, "a")}};
  for (int i = 0; i < other_words; ++i) batch.commands.push_back(increment(space, std::to_string(i)));

  const auto environment = store::lmdb::Environment::open(directory, first_map_bytes).value();
  std::fstream lock_file(directory + "/lock.mdb", std::ios::in | std::ios::out | std::ios::binary);
  std::string before(store::lmdb::lock_file_bytes, '\0');
  const std::uint64_t commit_number = [&] {
    const auto locked = environment->write();
    REQUIRE(lock_file.read(before.data(), std::ssize(before)).good());
    return locked.value().number();
  }();
  REQUIRE(apply_one(*store, batch).has_value());
  const auto locked = environment->write();
  REQUIRE(locked.value().number() == commit_number + 1);
  REQUIRE(lock_file.seekp(0).write(before.data(), std::ssize(before)).flush().good());

  const char ready = 1;
  REQUIRE(write(ChildProcess::child_output, &ready, 1) == 1);
  pause();
}

TEST_CASE("the last commit of a killed writer is visible before anybody writes again") {
  const int other_words = GENERATE(0, 50'000);  // The larger commit outgrows the map of the reader.
  TemporaryDirectory directory;
  auto store = opened(directory.path(), first_map_bytes);
  const std::uint32_t space = store->add_space(words_space())->id;
  REQUIRE(apply_one(*store, {{}, {increment(space, "a")}}).has_value());
  ChildProcess writer("halts before it announces a commit",
                      {"M31_TEST_DIRECTORY=" + directory.path(), "M31_TEST_WORDS=" + std::to_string(other_words)});
  char ready = 0;
  REQUIRE(writer.read_exactly(&ready, 1));
  CHECK(count_of(*store, space, "a") == 1);  // A reader does not wait for a writer that is alive.

  writer.end(SIGKILL);
  CHECK(count_of(*store, space, "a") == 2);
  REQUIRE(apply_one(*store, {{}, {increment(space, "a")}}).has_value());
  CHECK(count_of(*store, space, "a") == 3);
}

TEST_CASE("halts while it reads", "[.child]") {
  const auto environment = store::lmdb::Environment::open(std::getenv("M31_TEST_DIRECTORY"), first_map_bytes).value();
  const auto reading = environment->read();
  const char ready = 1;
  REQUIRE(write(ChildProcess::child_output, &ready, 1) == 1);
  pause();
}

// To repair the write lock, LMDB also locks the table of readers, if that has the slot of a dead process.
TEST_CASE("a reader that repairs the lock of a killed writer waits for the table of readers") {
  const int round = GENERATE(range(0, 8));
  CAPTURE(round);
  TemporaryDirectory directory;
  auto store = opened(directory.path(), first_map_bytes);
  const std::uint32_t space = store->add_space(words_space())->id;
  const auto environment = store::lmdb::Environment::open(directory.path(), first_map_bytes).value();
  const std::vector<std::string> settings{"M31_TEST_DIRECTORY=" + directory.path(), "M31_TEST_WORDS=0"};
  char ready = 0;
  ChildProcess reader("halts while it reads", settings);
  REQUIRE(reader.read_exactly(&ready, 1));
  ChildProcess writer("halts before it announces a commit", settings);
  REQUIRE(writer.read_exactly(&ready, 1));
  reader.end(SIGKILL);
  writer.end(SIGKILL);

  const MappedLocks locks(directory.path());
  std::atomic<bool> has_begun = false, is_over = false;
  std::thread other([&] { hog(locks.of_reader_table(), has_begun, is_over); });
  const bool has_read = eventually([&] { return has_begun.load(); }) && environment->read().has_value();
  is_over = true;
  other.join();
  CHECK(has_read);
  REQUIRE(apply_one(*store, {{}, {increment(space, "a")}}).has_value());
  CHECK(count_of(*store, space, "a") == 2);
}
