#include "store/lmdb/sorted_cursor.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <set>

#include "store/backup/snapshot.h"
#include "store/lmdb/key.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/seed.h"

using namespace m31;
using namespace m31::tests;

namespace {

// A database and a map that get the same changes.
class CursorModel {
 public:
  void change_in_one_transaction() {
    auto txn = environment_->write().value();
    {
      store::SortedCursor cursor(txn.cursor(database).value());
      for (const std::string& key : some_keys()) change(cursor, key);
      REQUIRE(cursor.flush() == 0);
    }
    REQUIRE(txn.commit() == 0);
  }

  bool agrees() {
    auto txn = environment_->read().value();
    auto row = rows_.begin();
    const int code = store::lmdb::for_each(txn, database, {}, [&](std::string_view key, std::string_view value) {
      if (row == rows_.end() || row->first != key || row->second != value) return 1;
      ++row;
      return 0;
    });
    return code == 0 && row == rows_.end();
  }

 private:
  static constexpr auto database = store::lmdb::Database::records;

  std::size_t below(std::size_t bound) { return random_() % bound; }

  // Runs of new keys of every length, single ones, and old ones.
  std::set<std::string> some_keys() {
    std::set<std::string> keys;
    for (std::size_t runs = below(12); runs > 0; --runs) {
      const std::string prefix = std::string(1, static_cast<char>('a' + below(6))) + std::string(below(30), 'm');
      const std::size_t first = below(3) ? next_ : below(next_ + 1), count = std::size_t{1} << below(11);
      for (std::size_t i = first; i < first + count; ++i) {
        std::string key = prefix;
        store::append_u32(static_cast<std::uint32_t>(i), key);
        keys.insert(std::move(key));
      }
      next_ += count;
    }
    for (const auto& [key, value] : rows_)
      if (below(40) == 0) keys.insert(key);
    return keys;
  }

  void change(store::SortedCursor& cursor, const std::string& key) {
    const auto row = rows_.find(key);
    const bool exists = row != rows_.end();
    const int found = cursor.find(key);
    if (found != (exists ? 0 : store::lmdb::not_found) || (exists && cursor.value() != row->second)) FAIL(found);
    const std::string value(below(below(50) == 0 ? 9000 : 90), static_cast<char>(below(256)));
    int code = 0;
    if (below(exists ? 2 : 30) > 0) {
      code = exists ? cursor.replace(key, value) : cursor.insert(key, value);
      rows_[key] = value;
    } else if (exists) {
      code = cursor.remove();
      rows_.erase(row);
    }
    if (code != 0) FAIL(code);
  }

  std::mt19937 random_{m31::tests::seed()};
  TemporaryDirectory directory_;
  std::shared_ptr<store::lmdb::Environment> environment_ = store::open_environment(directory_.path(), {}).value();
  std::map<std::string, std::string> rows_;
  std::size_t next_ = 0;
};

double page_fill(store::lmdb::Transaction& txn, store::lmdb::Database database) {
  std::size_t bytes = 0;
  store::lmdb::for_each(txn, database, {}, [&](std::string_view key, std::string_view value) {
    bytes += store::lmdb::node_bytes(key.size() + value.size());
    return 0;
  });
  return static_cast<double>(bytes) / static_cast<double>(txn.used_bytes(database));
}

}  // namespace

TEST_CASE("a sorted cursor agrees with a map, for runs and rows of every size") {
  CursorModel model;
  for (int round = 0; round < 60; ++round) {
    model.change_in_one_transaction();
    REQUIRE(model.agrees());
  }
}

TEST_CASE("ascending keys fill the pages of every partition") {
  const TemporaryDirectory directory;
  const auto store = opened(directory.path());
  store::Space wanted = words_space();
  wanted.key = {"id", int_type()};
  const std::uint32_t space = store->add_space(wanted)->id;
  for (std::int64_t id = 0; id < 80'000;) {
    store::Batch batch;
    while (batch.commands.size() < 2000) batch.commands.push_back({.space = space, .key = data::Datum::of_int(id++)});
    apply_one(*store, batch).value();
  }
  auto snapshot = store::Snapshot::open(directory.path()).value();
  CHECK(page_fill(snapshot.txn, store::lmdb::Database::records) > 0.9);
  CHECK(page_fill(snapshot.txn, store::lmdb::Database::behind) > 0.85);
}
