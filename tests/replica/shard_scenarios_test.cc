// What happens to a spread space in situations that random faults seldom produce.
#include <catch2/catch.hpp>
#include <deque>
#include <filesystem>

#include "tests/replica/accounts.h"

namespace m31::tests {
namespace {

struct Ledger {
  explicit Ledger(std::size_t machines, std::uint32_t partitions = 6)
      : world(seed_of_scenarios, machines, {}), user(world), watch(world) {
    world.create_store();
    world.run_for(second_ns);
    REQUIRE(user.await(write_of({accounts_space(partitions, 1)})));
    deposit_all();
    settle();
  }
  void deposit_all() {
    std::vector<store::Command> commands(accounts);
    for (std::int64_t account = 0; account < accounts; ++account) commands[account] = deposit(account, 1);
    const auto verdict = verdict_in(user.await(batch_of(std::move(commands))));
    REQUIRE(verdict);
  }
  std::optional<std::int64_t> sum() { return audited(user.await(audit_of(accounts))); }
  void await(const std::function<bool()>& holds, std::uint64_t patience_ns = 60 * second_ns) {
    const bool has_come = world.run_until([&] { return watch.check(2), holds(); }, patience_ns);
    INFO(world.trace << world.violation);
    REQUIRE(has_come);
  }
  void pass(std::uint64_t time_ns) {
    await([this, end_ns = world.now_ns() + time_ns] { return world.now_ns() >= end_ns; });
  }
  void settle() {
    pass(5 * second_ns);
    await([&] { return std::ranges::all_of(watch.rows(), [](auto& row) { return row.last == row.trimmed; }); });
  }
  Machine& spare() {
    const std::vector<Seat> seats = world.leader()->replica->report().seats;
    return world.named(std::ranges::find(seats, false, &Seat::votes)->name);
  }
  void evict(const Machine& machine) {
    for (int i = 0; i < 300 && user.await(Drain{machine.name}) != codec::encode(true); ++i) pass(100 * millisecond_ns);
    await([&] { return watch.held_on(machine) == 0; }, second_ns);
  }
  void recover_at(Machine& machine) {
    User& founder = founders.emplace_back(world);
    founder.only = &machine;
    REQUIRE(founder.await(BeginGeneration{BeginGeneration::From::own_log,
                                          {world.random() | 1, {machine.replica->report().generation.id}}}));
  }

  static constexpr std::uint64_t seed_of_scenarios = 1;
  static constexpr std::int64_t accounts = 60;
  World world;
  User user;
  std::deque<User> founders;  // They are kept, because the world's timers refer to them.
  CopyWatch watch;
};

}  // namespace

TEST_CASE("The copies of a spread space are dealt out evenly, also to a member that comes later") {
  Ledger ledger(4);
  for (const Machine& machine : ledger.world.machines) CHECK(ledger.watch.held_on(machine) == 3);
  Machine& spare = ledger.spare();
  ledger.evict(spare);
  ledger.await([&] { return ledger.watch.held_on(spare) == 3; });
  CHECK(ledger.sum() == Ledger::accounts);
}

TEST_CASE("A report on a copy that was dropped says nothing about the one that is made in its place") {
  Ledger ledger(4);
  Machine& spare = ledger.spare();
  ledger.user.stay_with(*ledger.world.leader());
  // The leader still hears the member, but none of its visits arrives.
  ledger.world.loses = [&](const Machine& to, std::string_view frame) {
    const auto message = codec::decode<PeerMessage>(frame);
    return &to == &spare && message && std::holds_alternative<PassedRequest>(message->body);
  };
  ledger.evict(spare);
  ledger.pass(20 * second_ns);
  CHECK(ledger.watch.held_on(spare) == 0);
  ledger.world.loses = nullptr;
  ledger.await([&] { return ledger.watch.held_on(spare) == 3; });
}

TEST_CASE("Late orders of a leader do not delete a copy that was listed afterwards") {
  Ledger ledger(4);
  Machine& spare = ledger.spare();
  std::string late;
  ledger.world.overhear = [&](const Machine&, const Machine& to, std::string_view frame) {
    const auto message = codec::decode<PeerMessage>(frame);
    const auto* const passed = message ? std::get_if<PassedRequest>(&message->body) : nullptr;
    const auto* const visit = passed ? std::get_if<VisitHolder>(&passed->request.question) : nullptr;
    if (&to == &spare && visit && visit->orders.empty()) late = frame;
  };
  ledger.evict(spare);
  ledger.await([&] { return ledger.watch.held_on(spare) == 3; });
  REQUIRE(!late.empty());
  REQUIRE(spare.replica->came_from(ledger.world.leader()->name, late));
  ledger.pass(second_ns);
  CHECK(spare.replica->shards_report().kept.size() == 3);
}

TEST_CASE("A request fails in time and names the holders if they are all silent, and other requests go on") {
  Ledger ledger(7);
  const std::vector<Seat> seats = ledger.world.leader()->replica->report().seats;
  const auto votes = [&](const ShardCopy& copy) {
    return std::ranges::count(seats, copy.holder.name, &Seat::name) > 0;
  };
  const auto row =
      std::ranges::find_if(ledger.watch.rows(), [&](auto& each) { return !std::ranges::all_of(each.copies, votes); });
  const std::vector<ShardCopy> copies = row->copies;
  for (const ShardCopy& copy : copies) ledger.world.named(copy.holder.name).kill();
  ledger.pass(4 * second_ns);
  const std::uint64_t began_ns = ledger.world.now_ns();
  const auto found = result_in<queries::Search>(ledger.user.await(audit_of(Ledger::accounts)));
  REQUIRE(!found);
  CHECK(ledger.world.now_ns() - began_ns < 10 * second_ns);
  for (const ShardCopy& copy : copies)
    CHECK_THAT(found.error().message, Catch::Contains(copy.holder.name + " does not answer"));
  ledger.deposit_all();

  SECTION("and nothing is lost when one of them returns") {
    ledger.world.named(copies[0].holder.name).start();
    CHECK(ledger.sum() == 2 * Ledger::accounts);
  }
  SECTION("and the shard can be abandoned") {
    REQUIRE(decode_answer<std::uint64_t>(ledger.user.await(AbandonShards{"account"})).value() >= 1);
    const std::int64_t left = ledger.sum().value_or(0);
    CHECK((left > 0 && left < 2 * Ledger::accounts));
    ledger.deposit_all();
    CHECK(ledger.sum() == left + Ledger::accounts);
  }
}

TEST_CASE("A copy whose file has vanished is made again") {
  Ledger ledger(2, 1);
  Machine& holder = ledger.world.machines[1];
  if (GENERATE(true, false)) holder.kill();
  holder.may_stop = true;
  std::filesystem::remove_all(holder.directory + "/shards");
  ++ledger.world.disks_lost;
  holder.start();
  ledger.deposit_all();
  ledger.settle();
  holder.kill();
  holder.start();
  ledger.pass(200 * millisecond_ns);
  CHECK(holder.replica->shards_report().kept.at(0).copy.records == Ledger::accounts);
}

TEST_CASE("A recovery goes on with the most advanced copies, even if they are ahead of the root") {
  Ledger ledger(3);
  Machine& behind = ledger.world.machines[ledger.world.leader() == &ledger.world.machines[2] ? 1 : 2];
  Machine& lost = *ledger.world.leader();
  Machine& third =
      *std::ranges::find_if(ledger.world.machines, [&](auto& each) { return &each != &behind && &each != &lost; });
  behind.kill();
  const store::Attribute added{"extra", types::basic(types::TypeKind::string)};
  REQUIRE(ledger.user.await(write_of({store::AlterSpace{.name = "account", .add = {added}}})));
  ledger.deposit_all();
  ledger.pass(2 * second_ns);
  lost.kill();
  lost.is_gone = true;
  third.kill();
  std::filesystem::remove_all(third.directory + "/replica");
  behind.start();
  third.start();
  ledger.recover_at(behind);
  ledger.world.run_for(8 * second_ns);

  // The second deposit survives in the shards that the third member has.
  const std::int64_t sum = ledger.sum().value_or(0);
  CHECK((sum > Ledger::accounts && sum <= 2 * Ledger::accounts));
  ledger.deposit_all();
  CHECK(ledger.sum() == sum + Ledger::accounts);
  CHECK(result_in<queries::Spaces>(ledger.user.await(read_of(queries::Spaces{}))).value().at(0).attributes.size() == 2);
  CHECK(ledger.world.violation == "");
}

}  // namespace m31::tests
