// LMDB commits in two steps: it writes data.mdb, and then announces the commit to readers in lock.mdb. These tests
// halt a writer between the steps, while this process keeps the store open.
#include <unistd.h>
#include <catch2/catch.hpp>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <string>

#include "store/lmdb/lmdb.h"
#include "tests/store/child_process.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"

using namespace m31;
using namespace m31::tests;

namespace {

constexpr std::size_t first_map_bytes = 1 << 20;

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
