// Random entries against a model: history, tags, expiry, branches, the feed and labels. A second store gets the same
// entries, and must end with the same export.
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <set>

#include "store/backup/export.h"
#include "store/backup/store_dump.h"
#include "store/lmdb/key.h"
#include "store/state_machine.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

using Pair = std::array<std::int64_t, 2>;  // The first attribute merges by adding.
using Contents = std::map<std::int64_t, Pair>;
constexpr std::uint64_t second_ns = 1'000'000'000, keep_ns = 40 * second_ns;

Pair pair_in(const data::Datum& record) { return {record.items[1].integer, record.items[2].integer}; }

std::optional<Pair> pair_at(const Contents& contents, std::int64_t key) {
  return contents.contains(key) ? std::optional(contents.at(key)) : std::nullopt;
}

// Returns the number of conflicts, and merges into `trunk` with the branch preferred or not.
std::size_t merge_in_model(const Contents& base, const Contents& branch, Contents& trunk, bool prefers_branch) {
  std::size_t conflicts = 0;
  for (std::int64_t key = 0; key < 30; ++key) {
    const auto was = pair_at(base, key), ours = pair_at(trunk, key), theirs = pair_at(branch, key);
    if (theirs == was || (!ours && !theirs)) continue;
    if (ours && theirs) {
      const Pair start = was.value_or(Pair{});
      const auto has_changed = [&](const Pair& side) { return !was || side[1] != start[1]; };
      const bool both_changed = has_changed(*theirs) && has_changed(*ours) && (*ours)[1] != (*theirs)[1];
      conflicts += both_changed;
      trunk[key][0] += (*theirs)[0] - start[0];
      if (has_changed(*theirs) && (!both_changed || prefers_branch)) trunk[key][1] = (*theirs)[1];
      continue;
    }
    conflicts += ours != was;
    if (ours != was && !prefers_branch) continue;
    trunk.erase(key);
    if (theirs) trunk[key] = *theirs;
  }
  return conflicts;
}

class Entries {
 public:
  Entries() {
    const store::Space space{
        .name = "id",
        .key = {"id", int_type()},
        .attributes = {{.name = "sum", .type = int_type(), .merges_by_adding = true}, {"mark", int_type()}}};
    commit(store::AddSpace{space, {.partitions = 3, .versioning = true, .keep_ns = keep_ns}}).value();
  }

  // The second store is opened anew each time, so that nothing but its contents can matter.
  store::Result<store::Outcome> commit(const store::Change& change) {
    const store::Entry entry{clock_ns += second_ns, {change}};
    store::Catalogue fresh;
    const auto again = store::StateMachine(fresh).commit(*store::open_environment(second.path(), {}).value(), entry);
    auto outcomes = machine_.commit(*environment_, entry);
    REQUIRE(again.has_value() == outcomes.has_value());
    if (!outcomes) return std::unexpected(outcomes.error());
    return std::move(outcomes->front());
  }

  store::Batch random_batch(Contents& contents, const std::string& branch) {
    store::Batch batch{.branch = branch};
    for (std::uint32_t count = below(6); count > 0; --count) {
      const std::int64_t key = below(30), operand = below(4);
      store::Command& command =
          batch.commands.emplace_back(store::Command{.key = data::Datum::of_int(key), .deletes = below(4) == 0});
      if (command.deletes) {
        contents.erase(key);
        if (branch.empty()) labels.erase(key);
        continue;
      }
      const std::uint32_t attribute = below(2);
      command.changes.push_back(
          {attribute, attribute == 0 ? store::Operation::add : store::Operation::assign, data::Datum::of_int(operand)});
      contents[key][attribute] = attribute == 0 ? contents[key][0] + operand : operand;
    }
    return batch;
  }

  // Each batch is a state of its own. One in between is refused, and leaves nothing.
  void write_some() {
    std::vector<store::Batch> batches;
    for (std::uint64_t stamp = clock_ns + second_ns, count = 1 + below(4); count > 0; --count, ++stamp) {
      if (below(8) == 0) {
        batches.push_back(
            {.commands = {{.key = data::Datum::of_int(1)}, {.key = data::Datum::of_int(2), .if_stamp = 5}}});
      } else if (has_branch && below(2) == 0) {
        batches.push_back(random_batch(branch, "trial"));
      } else {
        batches.push_back(random_batch(trunk, ""));
      }
      past[stamp] = trunk;
    }
    const store::Outcome outcome = commit(store::Writes{batches}).value();
    for (std::size_t i = 0; i < batches.size(); ++i)
      REQUIRE(outcome.batches[i].has_value() == (batches[i].commands.empty() || !batches[i].commands.back().if_stamp));
  }

  Contents read(const store::View& view) const {
    Contents found;
    for (const data::Datum& record : store->search(0, {}, SIZE_MAX, view).value().decoded())
      found[record.items[0].integer] = pair_in(record);
    for (std::int64_t key = 0; key < 30; key += 7) {
      const auto record = store->get(0, data::Datum::of_int(key), view).value();
      REQUIRE((record ? std::optional(pair_in(record->value)) : std::nullopt) == pair_at(found, key));
    }
    return found;
  }

  void check_both_stores() const {
    std::string exports[2];
    for (const int i : {0, 1}) {
      const std::string& path = i == 0 ? first.path() : second.path();
      CHECK(store::verify(path).value().faults == std::vector<std::string>());
      auto snapshot = store::Snapshot::open(path).value();
      REQUIRE(store::export_all(snapshot, [&](std::string_view line) {
                exports[i].append(line).append("\n");
              }).has_value());
    }
    CHECK(exports[0].contains("history"));
    CHECK(exports[0] == exports[1]);
  }

  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(random_() % end); }

  TemporaryDirectory first, second;
  std::unique_ptr<store::Store> store = opened(first.path());
  // It is later than the real clock, so that reading never has to renew a watch.
  std::uint64_t clock_ns = 8'000'000'000 * second_ns;
  Contents trunk, branch;
  bool has_branch = false;
  std::map<std::uint64_t, Contents> past;
  std::map<std::int64_t, std::int64_t> labels;

 private:
  std::mt19937_64 random_{seed()};
  std::shared_ptr<store::lmdb::Environment> environment_ = store::open_environment(first.path(), {}).value();
  store::Catalogue catalogue_;
  store::StateMachine machine_{catalogue_};
};

TEST_CASE_METHOD(Entries, "a view equals the model's past, while versions expire around the tags") {
  std::map<std::string, Contents> tagged;
  for (int round = 0; round < 90; ++round) {
    write_some();
    if (const std::string name = "tag" + std::to_string(below(20)); tagged.erase(name) > 0) {
      commit(store::RemoveTag{name}).value();
    } else if (below(4) == 0) {
      commit(store::AddTag{name}).value();
      tagged[name] = trunk;
    }
    if (round % 10 != 9) continue;
    while (commit(store::Sweep{}).value().number > 0) continue;
    for (const auto tags = store->tags().value(); const store::Mark& tag : tags)
      REQUIRE(read({.at = tag.stamp}) == tagged.at(tag.name));
    for (const auto& [stamp, contents] : past) {
      if (stamp + keep_ns >= clock_ns)
        REQUIRE(read({.at = stamp}) == contents);
      else
        REQUIRE(store->count(0, {}, {.at = stamp}).error().code == store::ErrorCode::stale);
    }
  }
  check_both_stores();
  for (const auto& [name, contents] : tagged) commit(store::RemoveTag{name}).value();
  clock_ns += 2 * keep_ns;
  while (commit(store::Sweep{}).value().number > 0) continue;
  for (std::int64_t key = 0; key < 30; ++key)
    CHECK(store->history(0, data::Datum::of_int(key), "").value().versions.size() <= 1);
}

TEST_CASE_METHOD(Entries, "random edits on a branch and on the trunk merge as the model does") {
  for (int round = 0; round < 5; ++round) write_some();
  commit(store::AddBranch{"trial"}).value();
  has_branch = true;
  std::size_t all_conflicts = 0;
  for (int round = 0; round < 20; ++round) {
    const Contents base = branch = trunk;
    for (std::uint32_t count = 1 + below(8); count > 0; --count) write_some();
    commit(store::Sweep{}).value();
    REQUIRE(read({.branch = "trial"}) == branch);
    const Contents before = trunk;
    const bool prefers_branch = below(2) == 0;
    const std::size_t conflicts = merge_in_model(base, branch, trunk, prefers_branch);
    all_conflicts += conflicts;
    REQUIRE(commit(store::MergeBranch{"trial"}).value().conflicts.size() == conflicts);
    if (conflicts > 0) {
      REQUIRE(read({}) == before);
      commit(store::MergeBranch{"trial", prefers_branch ? store::Side::branch : store::Side::trunk}).value();
    }
    REQUIRE(read({}) == trunk);
    REQUIRE(read({.branch = "trial"}) == trunk);
  }
  CHECK(all_conflicts > 0);
  branch = trunk;
  write_some();
  check_both_stores();
}

TEST_CASE_METHOD(Entries, "a table built from the feed equals the store, until the feed has expired") {
  commit(store::Watch{0}).value();
  const std::string start = store->watch(0, std::nullopt).value();
  std::string position = start;
  Contents table;
  for (int round = 0; round < 40; ++round) {
    write_some();
    const store::Versions page = store->changes(0, {}, position).value();
    position = page.next;
    for (std::pair<std::uint64_t, std::int64_t> last; const store::Version& change : page.versions) {
      const std::int64_t key = change.record.value_or(change.before.value_or(data::Datum())).items.at(0).integer;
      REQUIRE(std::exchange(last, {change.stamp, key}) < std::pair(change.stamp, key));
      REQUIRE((change.before ? std::optional(pair_in(*change.before)) : std::nullopt) == pair_at(table, key));
      table.erase(key);
      if (change.record) table[key] = pair_in(*change.record);
    }
    REQUIRE(table == trunk);
  }
  check_both_stores();
  clock_ns += 601 * second_ns;
  commit(store::Sweep{}).value();
  CHECK(store->changes(0, {}, start).error().code == store::ErrorCode::stale);
  // Nothing was written meanwhile, so a watcher that was up to date has missed nothing.
  CHECK(store->changes(0, {}, position).value().versions.empty());
  clock_ns += 700 * second_ns;
  const store::Batch unwatched{.commands = {{.key = data::Datum::of_int(1)}}};
  commit(store::Writes{{&unwatched, 1}}).value();
  CHECK(store->changes(0, {}, position).error().code == store::ErrorCode::stale);
}

TEST_CASE_METHOD(Entries, "a watcher goes on from a position of release 551ca8e in the middle of a flush") {
  commit(store::Watch{0}).value();
  store::Batch batch;
  for (std::int64_t key = 0; key < 4000; ++key) batch.commands.push_back({.key = data::Datum::of_int(key)});
  commit(store::Writes{{&batch, 1}}).value();
  std::vector<std::string> rows;
  auto snapshot = store::Snapshot::open(first.path()).value();
  store::Tables(snapshot.txn).each(store::Database::changes, {}, {}, [&](std::string_view row, std::string_view) {
    rows.emplace_back(row);
    return true;
  });
  std::set<std::string> expected(rows.begin() + 1500, rows.end()), found;
  for (std::string position = rows.at(1500);;) {
    const store::Versions page = store->changes(0, {}, position).value();
    if (page.versions.empty()) break;
    for (const store::Version& change : page.versions) {
      const std::string key = snapshot.catalogue.find(0U)->key_of(change.record.value_or(data::Datum()).items.at(0));
      REQUIRE(found.insert(store::number_bytes(change.stamp) + store::short_key(key)).second);
    }
    position = page.next;
  }
  CHECK(found == expected);
}

TEST_CASE_METHOD(Entries, "labels agree with the model") {
  const auto number = [](std::int64_t value) { return data::Datum::of_box(int_type(), data::Datum::of_int(value)); };
  for (int round = 0; round < 80; ++round) {
    if (round % 2 == 0) write_some();
    const std::int64_t key = below(30), value = static_cast<std::int64_t>(below(20)) - 10;
    const store::Subject subject{.key = data::Datum::of_int(key)};
    const bool removes = below(5) == 0;
    const auto done =
        removes ? commit(store::RemoveLabel{subject, "n"}) : commit(store::SetLabels{subject, {{"n", number(value)}}});
    REQUIRE(done.has_value() == trunk.contains(key));
    if (done && removes) REQUIRE(done->number == labels.erase(key));
    if (done && !removes) labels[key] = value;
    std::vector<std::int64_t> found, expected;
    for (const auto& [labeled, n] : labels)
      if (n >= value - 4 && n < value + 3) expected.push_back(labeled);
    std::ranges::transform(store
                               ->labeled({{"n", number(value - 4), store::Comparison::greater_equal},
                                          {"n", number(value + 3), store::Comparison::less}})
                               .value(),
                           std::back_inserter(found),
                           [](const store::Subject& each) { return each.key.items[0].integer; });
    REQUIRE(found == expected);
  }
  check_both_stores();
}

}  // namespace
}  // namespace m31::tests
