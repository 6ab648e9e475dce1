// The authors of versions: each version keeps its own, and their rows go when the versions do.
#include "store/history/authors.h"
#include "store/backup/snapshot.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "store/backup/store_dump.h"
#include "store/state_machine.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

store::Author author_number(std::uint64_t number) { return {"node", "f" + std::to_string(number), number, ~number}; }

class AuthoredStore {
 public:
  static constexpr std::uint64_t step_ns = 1'000'000'000, keep_ns = 10 * step_ns;

  AuthoredStore() { add_space("word", {.versioning = true, .keep_ns = keep_ns}); }

  void add_space(const std::string& name, const store::GivenOptions& options) {
    store::Space space = words_space();
    space.name = space.key.name = name;
    commit(store::AddSpace{space, options});
  }

  store::Outcome commit(store::Change change) {
    return machine_.commit(*environment_, {clock_ns += step_ns, store::with_authors(std::move(change))}).value().back();
  }

  void write(const std::string& word, std::uint64_t author, const std::string& branch = "") {
    store::Batch batch{.commands = {increment(0, word)}, .branch = branch};
    batch.commands[0].author = store::place_among(batch.authors, author_number(author));
    REQUIRE(commit(store::Writes{{&batch, 1}}).batches.at(0).has_value());
  }

  std::map<std::uint64_t, store::Author> authors_by_stamp(const std::string& word, const store::View& view = {}) {
    const store::KeyInView record{0, data::Datum::of_text(std::string_view(word)), view};
    std::map<std::uint64_t, store::Author> found;
    for (const auto page = store->history(0, record.key, "", view).value(); const auto& version : page.versions)
      found[version.stamp] = store->authors(record, {version.stamp}).value().at(0);
    return found;
  }

  store::Author latest_author(const std::string& word, const store::View& view = {}) {
    const auto all = authors_by_stamp(word, view);
    REQUIRE(!all.empty());
    return all.rbegin()->second;
  }

  std::size_t rows() const {
    CHECK(store::verify(folder.path()).value().faults == std::vector<std::string>());
    auto snapshot = store::Snapshot::open(folder.path()).value();
    std::size_t count = 0;
    store::Tables(snapshot.txn).each(store::Database::authors, {}, {}, [&](std::string_view, std::string_view) {
      ++count;
      return true;
    });
    return count;
  }

  void expire() {
    while (commit(store::Sweep{}).number > 0) continue;
  }

  TemporaryDirectory folder;
  std::unique_ptr<store::Store> store = opened(folder.path());
  std::uint64_t clock_ns = 8'000'000'000 * step_ns;

 private:
  std::shared_ptr<store::lmdb::Environment> environment_ = store::open_environment(folder.path(), {}).value();
  store::Catalogue catalogue_;
  store::StateMachine machine_{catalogue_};
};

TEST_CASE_METHOD(AuthoredStore, "each version has the author of its last command, while other versions expire") {
  std::mt19937_64 random(seed());
  std::map<std::string, std::map<std::uint64_t, store::Author>> model;
  for (int round = 0; round < 60; ++round) {
    std::vector<store::Batch> batches(1 + random() % 3);
    std::vector<std::map<std::string, store::Author>> written;
    for (store::Batch& batch : batches) {
      batch.wants_last = true;
      written.emplace_back();
      const bool has_authors = random() % 5 > 0;
      for (std::uint64_t count = 1 + random() % 6; count > 0; --count) {
        const std::string word(1, static_cast<char>('a' + random() % 8));
        store::Command& command = batch.commands.emplace_back(increment(0, word));
        const store::Author author = has_authors && random() % 7 > 0 ? author_number(random() % 3) : store::Author();
        if (author != store::Author()) command.author = store::place_among(batch.authors, author);
        written.back()[word] = author;
      }
    }
    const store::Outcome outcome = commit(store::Writes{batches});
    for (std::size_t i = 0; i < batches.size(); ++i)
      for (const auto& [word, author] : written[i])
        model[word][outcome.batches[i].value().last.value_or(store::Record()).stamp] = author;
    if (round % 10 != 9) continue;
    expire();
    for (const auto& [word, expected] : model)
      for (const auto& [stamp, author] : authors_by_stamp(word)) REQUIRE(author == expected.at(stamp));
  }
  clock_ns += 2 * keep_ns;
  expire();
  CHECK(rows() <= model.size());
}

TEST_CASE_METHOD(AuthoredStore, "a batch with one author takes one row, and none in a space without versioning") {
  add_space("plain", {});
  for (const std::uint32_t space : {1U, 0U}) {
    store::Batch batch{.authors = {author_number(1)}};
    for (int i = 0; i < 100; ++i) batch.commands.emplace_back(increment(space, std::to_string(i))).author = 0;
    REQUIRE(apply_one(*store, batch).has_value());
    CHECK(rows() == 1 - space);
  }
  CHECK(latest_author("99") == author_number(1));
  commit(store::AlterSpace{.name = "word", .options = {.versioning = false}});
  CHECK(rows() == 0);
}

TEST_CASE_METHOD(AuthoredStore, "a batch names 255 authors, and leaves the others unknown") {
  store::Batch batch;
  for (std::uint64_t i = 0; i < 300; ++i)
    batch.commands.emplace_back(increment(0, std::to_string(i))).author =
        store::place_among(batch.authors, author_number(i));
  commit(store::Writes{{&batch, 1}});
  for (std::uint64_t i = 0; i < 300; ++i)
    REQUIRE(latest_author(std::to_string(i)) == (i < 255 ? author_number(i) : store::Author()));
}

TEST_CASE_METHOD(AuthoredStore, "a merge keeps the authors of the branch, and dropping it removes them") {
  write("a", 1);
  write("b", 1);
  commit(store::AddBranch{"trial"});
  const store::View trial{.branch = "trial"};
  write("a", 2, "trial");
  write("a", 3, "trial");
  CHECK(latest_author("a", trial) == author_number(3));
  CHECK(latest_author("b", trial) == author_number(1));
  CHECK(latest_author("a") == author_number(1));
  CHECK(commit(store::MergeBranch{"trial"}).conflicts.empty());
  CHECK(latest_author("a") == author_number(3));
  CHECK(latest_author("a", trial) == author_number(3));
  write("b", 4, "trial");
  commit(store::DropBranch{"trial"});
  CHECK(rows() == 3);
}

}  // namespace
}  // namespace m31::tests
