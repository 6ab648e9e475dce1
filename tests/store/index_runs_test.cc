// The index with slices of ten records: searches are right in every phase, beside writes, alterations and kills.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <map>
#include <random>

#include "store/backup/snapshot.h"
#include "store/backup/store_dump.h"
#include "tests/store/child_process.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

std::unique_ptr<store::Store> opened_with_small_slices(const std::string& directory) {
  return store::open_lmdb_store(directory, {.index = {.slice_records = 10, .merged_entries = 25, .runs = 12}}).value();
}

std::uint32_t runs_in(const std::string& directory) {
  auto snapshot = store::Snapshot::open(directory).value();
  store::Tables tables(snapshot.txn);
  return store::run_count(tables, *snapshot.catalogue.find(0));
}

store::Batch random_writes(std::mt19937& random, std::uint32_t count, std::map<std::string, std::int64_t>& model) {
  store::Batch batch;
  for (; count > 0; --count) {
    const std::string word = "w" + std::to_string(random() % 300);
    store::Command& command = batch.commands.emplace_back(increment(0, word, static_cast<std::int64_t>(random() % 5)));
    model[word] += command.changes[0].operand.integer;
    command.deletes = random() % 5 == 0;
    if (command.deletes) model.erase(word);
  }
  return batch;
}

void require_sound_index(store::Store& store, const std::string& directory,
                         const std::map<std::string, std::int64_t>& model, std::int64_t freq) {
  REQUIRE(store::verify(directory).value().faults == std::vector<std::string>());
  const auto expected = std::ranges::count_if(model, [&](const auto& each) { return each.second == freq; });
  REQUIRE(store.count(0, {{"freq", data::Datum::of_int(freq)}}).value() == static_cast<std::uint64_t>(expected));
}

TEST_CASE("searches are right while runs are written and merged, beside writes and alterations") {
  std::mt19937 random(seed());
  const TemporaryDirectory directory;
  const auto store = opened_with_small_slices(directory.path());
  store->add_space(words_space()).value();
  std::map<std::string, std::int64_t> model;
  std::uint32_t runs_max = 0;
  for (int round = 0; round < 90; ++round) {
    store::Batch batch = random_writes(random, round % 45 == 0 ? 400 : 6, model);
    if (round == 5 || round == 55)
      store->change(store::AlterSpace{.name = "word", .add = {{"extra" + std::to_string(round), int_type()}}}).value();
    if (round == 50) store->change(store::AlterSpace{.name = "word", .drop = {"extra5"}}).value();
    if (round == 60) store->sweep().value();
    if (const store::Space space = store->spaces().value()[0]; space.attributes.size() > 1)
      for (store::Command& command : batch.commands)
        command.changes.push_back(
            {space.attributes[1].number, store::Operation::assign, data::Datum::of_int(round % 3)});
    apply_one(*store, batch).value();
    require_sound_index(*store, directory.path(), model, round % 6);
    store->catch_up();
    runs_max = std::max(runs_max, runs_in(directory.path()));
  }
  CHECK(runs_max == 12);
  while (store->is_behind()) store->catch_up();
  CHECK(runs_in(directory.path()) == 0);
  require_sound_index(*store, directory.path(), model, 3);
}

// It reports each step, and then takes the next one at once.
TEST_CASE("indexes until it is killed", "[.child]") {
  const char* const directory = std::getenv("M31_TEST_DIRECTORY");
  const auto store = opened_with_small_slices(directory ? directory : "");
  for (store->count(0, {{"freq", data::Datum::of_int(0)}}).value(); write(ChildProcess::child_output, "s", 1) == 1;)
    store->catch_up();
}

TEST_CASE("a kill while runs are written or merged loses no entry") {
  std::mt19937 random(seed());
  const TemporaryDirectory directory;
  std::map<std::string, std::int64_t> model;
  opened(directory.path())->add_space(words_space()).value();
  bool has_seen_runs = false;
  for (int round = 0; round < 12; ++round) {
    apply_one(*opened(directory.path()), random_writes(random, round % 4 == 0 ? 400 : 20, model)).value();
    ChildProcess indexer("indexes until it is killed", {"M31_TEST_DIRECTORY=" + directory.path()});
    for (std::uint32_t steps = 1 + random() % 6; steps > 0; --steps) {
      char step = 0;
      REQUIRE(indexer.read_exactly(&step, 1));
    }
    indexer.end(SIGKILL);
    require_sound_index(*opened_with_small_slices(directory.path()), directory.path(), model, round % 6);
    has_seen_runs |= runs_in(directory.path()) > 0;
  }
  CHECK(has_seen_runs);
}

}  // namespace
}  // namespace m31::tests
