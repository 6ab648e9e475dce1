#include "store/lmdb/preallocation.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <set>

#include "store/backup/store_dump.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"

using namespace m31;
using namespace m31::tests;

namespace {

struct GrowingStore {
  void add_words(int count) {
    store::Batch batch;
    for (int i = 0; i < count; ++i) batch.commands.push_back(increment(space, std::to_string(1'000'000 + words++)));
    REQUIRE(apply_one(*store, batch).has_value());
  }
  std::size_t file_bytes() const { return std::filesystem::file_size(directory.path() + "/data.mdb"); }
  std::size_t used_bytes() const { return store::open_environment(directory.path(), {}).value()->used_bytes(); }

  TemporaryDirectory directory;
  std::unique_ptr<store::Store> store = opened(directory.path());
  std::uint32_t space = store->add_space(words_space())->id;
  std::uint64_t words = 0;
};

}  // namespace

TEST_CASE("few of many small commits change the size of the file") {
  GrowingStore growing;
  std::set<std::size_t> sizes;
  for (int commit = 0; commit < 100; ++commit) {
    growing.add_words(200);
    sizes.insert(growing.file_bytes());
    REQUIRE(growing.file_bytes() <= growing.used_bytes() + store::preallocated_bytes_max);
  }
  CHECK(sizes.size() <= 10);
  const auto verified = store::verify(growing.directory.path()).value();
  CHECK(verified.faults.empty());
  CHECK(verified.records == growing.words);
}

TEST_CASE("large commits write no zeros") {
  GrowingStore growing;
  for (int commit = 0; commit < 4; ++commit) growing.add_words(8000);
  CHECK(growing.file_bytes() <= growing.used_bytes());
}

TEST_CASE("a store that hardly grows stays small") {
  GrowingStore growing;
  for (int commit = 0; commit < 100; ++commit) growing.add_words(1);
  CHECK(growing.file_bytes() < store::preallocated_bytes_max);
}
