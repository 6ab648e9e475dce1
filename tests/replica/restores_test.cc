// Restores while the network is cut and machines fail, played in the simulator.
#include <catch2/catch.hpp>

#include "store/backup/backup.h"
#include "tests/replica/disk_faults.h"
#include "tests/replica/faults.h"
#include "tests/replica/stage.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

constexpr std::uint64_t usual_restore_seeds = 40;

// Sends the founder a backup of its own state, and returns the order to restore it.
BeginGeneration upload_backup(World& world, User& user, Machine& founder) {
  const std::string path = world.directory + "/backup.mdb";
  REQUIRE(store::back_up(founder.directory + "/replica", path));
  user.stay_with(founder);
  REQUIRE(user.await(UploadBackup{0, contents_of(path)}));
  return {BeginGeneration::From::upload, {world.random() | 1, {founder.replica->report().generation.id}}};
}

void isolate(World& world, const Machine& machine) {
  for (const Machine& other : world.machines)
    world.cuts.insert({{machine.name, other.name}, {other.name, machine.name}});
}

bool has_one_generation(World& world) {
  std::set<GenerationId> generations;
  for (const Machine& machine : world.machines) generations.insert(machine.replica->report().generation.id);
  generations.erase(0);
  return generations.size() == 1 && world.is_calm();
}

// Each write has a counter of its own. Once the new generation exists, nothing that is acknowledged may be lost.
class WritesAcrossRestore {
 public:
  WritesAcrossRestore(World& world, GenerationId restored) : world_(world), restored_(restored) {
    for (Machine& machine : world.machines) {
      users_.emplace_back(world).only = &machine;
      go_on(users_.back());
    }
  }
  bool stop() {
    is_stopping_ = true;
    return busy_ == 0;
  }
  std::vector<std::int64_t> must_survive;

 private:
  bool has_begun() const {
    return std::ranges::any_of(world_.machines, [&](const Machine& each) {
      return each.is_up() && each.replica->report().generation.id == restored_;
    });
  }
  void go_on(User& user) {
    if (is_stopping_) return;
    ++busy_;
    world_.at(world_.now_ns() + world_.below(300 * millisecond_ns), [this, &user] {
      const std::int64_t counter = ++last_counter_;
      user.ask(increment_of({counter}), [this, &user, counter, is_later = has_begun()](const auto& answer) {
        if (is_later && incremented(answer) == 1) must_survive.push_back(counter);
        --busy_;
        go_on(user);
      });
    });
  }

  World& world_;
  const GenerationId restored_;
  std::deque<User> users_;
  std::int64_t last_counter_ = 1;
  int busy_ = 0;
  bool is_stopping_ = false;
};

}  // namespace

TEST_CASE("A restore that reaches no quorum is refused, names recover, and undoes nothing") {
  Stage stage(3);
  Machine& founder = GENERATE(true, false) ? *stage.world.leader() : stage.follower();
  User restorer(stage.world);
  const BeginGeneration order = upload_backup(stage.world, restorer, founder);
  isolate(stage.world, founder);
  const auto refused = restorer.await(order);
  REQUIRE(!refused);
  CHECK(refused.error().message.contains("m31d store recover"));
  CHECK(stage.increment() == 2);
  stage.world.cuts.clear();
  stage.calm_down();
  CHECK(stage.increment() == 3);
}

TEST_CASE("The old voters take no write and serve no read once a restore has begun without them") {
  Stage stage(3);
  Machine& founder = *stage.world.leader();
  User restorer(stage.world);
  const BeginGeneration order = upload_backup(stage.world, restorer, founder);
  CHECK(stage.increment() == 2);
  restorer.ask(order, [](const auto&) {});
  stage.user.stay_with(stage.follower());
  stage.world.is_cut = [&](const Machine& from) { return from.replica->report().generation.id == order.generation.id; };
  stage.world.run_for(5 * second_ns);
  REQUIRE(founder.replica->report().generation.id == order.generation.id);
  CHECK(stage.error_of(increment_of({1})).message.contains("is being restored at " + founder.name));
  CHECK(stage.error_of(get_of(1)).message.contains("is being restored at " + founder.name));
  stage.world.is_cut = nullptr;
  REQUIRE(stage.world.run_until([&] { return has_one_generation(stage.world); }));
  CHECK(stage.increment() == 2);
  stage.calm_down();
  const auto folder = codec::decode<FolderReport>(stage.user.await(DescribeFolder{}).value()).value_or(FolderReport{});
  REQUIRE(folder.former_states.size() == 1);
  CHECK(folder.former_states[0].path == stage.user.only->directory + "/replaced-1");
  CHECK(folder.former_states[0].reason == "the store was restored or recovered at " + founder.name);
}

TEST_CASE("A fence without a restore ends when its founder returns, or with a recovery") {
  Stage stage(4);
  Machine& founder = stage.follower();
  REQUIRE(stage.user.await(Fence{founder.replica->report().id, founder.name, 1}));
  founder.kill();
  CHECK(stage.error_of(increment_of({1})).message.contains("is being restored at " + founder.name));
  CHECK(stage.error_of(Fence{1, "other", 2}).code == store::ErrorCode::conflict);
  stage.world.run_for(70 * second_ns);
  SECTION("the founder returns") { founder.start(); }
  SECTION("the store is recovered") {
    User administrator(stage.world);
    administrator.stay_with(*stage.world.leader());
    const GenerationId fenced = stage.world.leader()->replica->report().generation.id;
    REQUIRE(administrator.await(BeginGeneration{BeginGeneration::From::own_log, {fenced + 2, {fenced}}}));
    stage.world.run_for(3 * second_ns);
  }
  CHECK(stage.increment() == 2);
}

TEST_CASE("Under partitions, a restore undoes no write that is acknowledged after it has begun") {
  std::size_t restored = 0, refused = 0;
  const std::uint64_t first = seed(), count = rounds(usual_restore_seeds);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    World world(seed, 3 + seed % 3, {});
    User user(world), restorer(world);
    world.create_store();
    REQUIRE(user.await(write_of({counters_space(world.below(3))})));
    world.run_for(2 * second_ns);
    Machine& founder = world.one_in(2) ? *world.leader() : world.machines[world.below(3)];
    if (founder.replica->report().generation.id == 0) continue;
    const BeginGeneration order = upload_backup(world, restorer, founder);
    WritesAcrossRestore writes(world, order.generation.id);
    Faults faults(world, false);
    DiskFaults disk_faults(world, false);
    restorer.ask(order, [&](const auto& answer) { ++(answer ? restored : refused); });
    world.run_for(world.below(12 * millisecond_ns));
    isolate(world, founder);
    for (int fault = 0; fault < 4; ++fault) {
      world.run_for(world.below(5 * second_ns));
      world.one_in(5) ? disk_faults.cause_one() : faults.cause_one();
    }
    faults.end();
    const bool has_healed = world.run_until([&] { return writes.stop() && has_one_generation(world); }, 90 * second_ns);
    INFO("seed " << seed << "\n" << world.trace << world.violation);
    REQUIRE(has_healed);
    for (const std::int64_t counter : writes.must_survive) REQUIRE(got(user.await(get_of(counter))) == 1);
    REQUIRE(incremented(user.await(increment_of({1}))) == 1);
  }
  CHECK((count < usual_restore_seeds || (restored > 0 && refused > 0)));
}

}  // namespace m31::tests
