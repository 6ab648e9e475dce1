// A spread space against a whole one: both get the same random changes, and have to give the same answers.
#include <catch2/catch.hpp>
#include <regex>

#include "kernel/data/datum.h"
#include "tests/replica/accounts.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

using data::Datum;

class Twins {
 public:
  explicit Twins(std::uint64_t seed) : world_(seed, 3, {.expire_every_ns = second_ns}), user_(world_) {
    world_.create_store();
    store::AddSpace add{{.key = {"key", text_}, .attributes = {{"n", number_}, {"note", text_}}},
                        {.partitions = seed % 3 == 0 ? 70 : 3, .versioning = seed % 2 == 0}};
    add.space.attributes[0].merges_by_adding = true;
    add.space.name = "twin0";
    REQUIRE(change(add));
    add.space.name = "twin1";
    REQUIRE(change(store::AddSpreadSpace{add}));
    REQUIRE(change(store::AddBranch{"side"}));
    for (std::uint32_t space = 0; space < 2; ++space) {
      REQUIRE(change(store::Watch{space}));
      positions_[space] = ask(queries::WatchFrom{space}).value();
    }
  }

  void step() {
    constexpr void (Twins::*actions[])() = {&Twins::write,  &Twins::write, &Twins::write, &Twins::write, &Twins::get,
                                            &Twins::search, &Twins::label, &Twins::merge, &Twins::watch, &Twins::wait};
    (this->*actions[world_.below(std::size(actions))])();
    if (world_.one_in(150)) alter();
    REQUIRE(world_.violation == "");
  }

 private:
  store::Result<store::Outcome> change(const store::Change& made) {
    return decode_result<store::Result<store::Outcome>>(user_.await(write_of({made})));
  }
  template <class Query>
  ResultOf<Query> ask(Query query) {
    return result_in<Query>(user_.await(read_of(std::move(query))));
  }
  template <class Observe>
  void compare(Observe&& observe) {
    const std::string whole = observe(0), spread = observe(1);
    REQUIRE(std::regex_replace(spread, std::regex("twin1"), "twin0") == whole);
  }
  template <class T, class Show>
  static std::string shown(const store::Result<T>& result, Show show) {
    return result ? show(*result) : "error: " + result.error().message;
  }
  static std::string shown_record(const std::optional<store::Record>& record) {
    return record ? data::show(record->type, record->value) + " v" + std::to_string(record->version) : "none";
  }
  static std::string shown_versions(const store::Versions& page) {
    std::string text;
    for (const store::Version& each : page.versions)
      for (const auto& record : {each.before, each.record})
        text += (record ? data::show(page.type, *record) : "none") + " v" + std::to_string(each.version) + "\n";
    return text;
  }

  Datum any_key() {
    return Datum::of_text(std::string(world_.one_in(10) ? 300 : 1, 'k') + std::to_string(world_.below(12)));
  }
  store::View any_view() { return {.branch = world_.one_in(4) ? "side" : ""}; }

  store::Command any_command() {
    const auto amount = static_cast<std::int64_t>(world_.one_in(40) ? INT64_MAX / 2 : world_.below(9));
    store::Command command{.key = any_key(), .replace = world_.one_in(6), .deletes = world_.one_in(6)};
    if (!command.deletes && world_.one_in(2)) command.changes.push_back({1, store::Operation::assign, any_key()});
    if (!command.deletes)
      command.changes.push_back(
          {0, world_.one_in(3) ? store::Operation::assign : store::Operation::add, Datum::of_int(amount)});
    if (world_.one_in(10)) command.if_version = world_.below(3);
    return command;
  }

  void write() {
    std::vector<store::Batch> batches(1 + world_.below(3));
    for (store::Batch& batch : batches) {
      batch = {.wants_last = world_.one_in(3), .branch = any_view().branch};
      batch.commands.resize(1 + world_.below(4));
      std::ranges::generate(batch.commands, [&] { return any_command(); });
    }
    compare([&](std::uint32_t space) {
      for (store::Batch& batch : batches)
        for (store::Command& command : batch.commands) command.space = space;
      std::string text;
      const store::Outcome outcome = change(store::Writes{batches}).value();
      for (const auto& verdict : outcome.batches)
        text += shown(verdict, [](const store::BatchResult& result) { return shown_record(result.last); }) + "\n";
      return text;
    });
  }

  void get() {
    compare([&, key = any_key(), view = any_view(), command = any_command()](std::uint32_t space) mutable {
      command.space = space;
      command.key = key;
      const auto preview = [](const store::Preview& made) {
        return shown_record(made.record) + (made.refusal ? made.refusal->message : "");
      };
      return shown(ask(queries::Get{space, key, view}), shown_record) +
             shown(ask(queries::Preview{space, key, {command}, view}), preview) +
             shown(ask(queries::History{space, key, "", view}), shown_versions);
    });
  }

  void search() {
    std::vector<store::Condition> conditions;
    if (world_.one_in(2)) conditions.push_back({"n", Datum::of_int(4), store::Comparison::less});
    if (world_.one_in(3)) conditions.push_back({"key", any_key(), static_cast<store::Comparison>(world_.below(5))});
    compare([&, most = 1 + world_.below(20), view = any_view()](std::uint32_t space) {
      const auto bodies = [](const store::Records& records) { return records.bodies; };
      return shown(ask(queries::Search{space, conditions, most, view}), bodies) +
             shown(ask(queries::Page{space, conditions, "", view}),
                   [](const auto& page) { return page.records.bodies; }) +
             shown(ask(queries::Count{space, conditions, view}), [](auto count) { return std::to_string(count); });
    });
  }

  void label() {
    const store::Label mark{"mark", Datum::of_box(number_, Datum::of_int(1))};
    compare([&, key = any_key(), sets = world_.one_in(2)](std::uint32_t space) {
      const store::Subject subject{.space = space, .key = key};
      std::string text =
          shown(sets ? change(store::SetLabels{subject, {mark}}) : change(store::RemoveLabel{subject, "mark"}),
                [](const store::Outcome& outcome) { return std::to_string(outcome.number); });
      text += shown(ask(queries::Labels{subject}), [](const auto& labels) { return std::to_string(labels.size()); });
      const auto labeled = ask(queries::Labeled{{{mark.name, mark.value}}}).value();
      for (const store::Subject& each : labeled)
        if (each.space == space) text += each.key.items[0].text.view();
      return text;
    });
  }

  // One merge is for both spaces, so each has half of its conflicts.
  void merge() {
    const auto outcome = change(store::MergeBranch{"side", static_cast<store::Side>(world_.below(3))}).value();
    REQUIRE(outcome.number % 2 == 0);
    compare([&](std::uint32_t space) {
      std::string text;
      for (const store::MergeConflict& each : outcome.conflicts)
        if (each.space == "twin" + std::to_string(space)) text += each.attribute + codec::encode(each.branch);
      return text;
    });
  }

  void watch() {
    compare([&](std::uint32_t space) {
      const store::Versions page = ask(queries::Changes{space, {}, positions_[space]}).value();
      positions_[space] = page.next;
      return shown_versions(page);
    });
  }

  void alter() {
    store::Attribute added{"extra" + std::to_string(world_.now_ns()), number_, true, Datum::of_int(5)};
    for (const char* name : {"twin0", "twin1"}) REQUIRE(change(store::AlterSpace{.name = name, .add = {added}}));
  }

  void wait() { world_.run_for(world_.below(second_ns)); }

  const types::Type* const number_ = types::basic(types::TypeKind::int_);
  const types::Type* const text_ = types::basic(types::TypeKind::string);
  World world_;
  User user_;
  std::string positions_[2];
};

}  // namespace

TEST_CASE("A spread space gives the verdicts and the answers of a whole one") {
  for (std::uint64_t each = seed(); each < seed() + rounds(6); ++each) {
    INFO("seed " << each);
    Twins twins(each);
    for (int step = 0; step < 300; ++step) twins.step();
  }
}

}  // namespace m31::tests
