// What replicas do with logs that were torn or damaged, played in the simulator.
#include <catch2/catch.hpp>

#include "tests/replica/file_bytes.h"
#include "tests/replica/stage.h"

namespace m31::tests {
namespace {

// Two of three voters have acknowledged the second increment and were killed. The follower has not applied it.
struct AcknowledgedByTwo : Stage {
  AcknowledgedByTwo() : Stage(3) {
    world.may_replicas_stop = true;
    absent.kill();
    earlier_watermark = contents_of(damaged.watermark_path());
    REQUIRE(increment() == 2);
    REQUIRE(damaged.replica->report().applied < damaged.replica->report().last_index);
    leader.kill();
    damaged.kill();
  }
  Machine &leader = *world.leader(), &damaged = follower();
  Machine& absent =
      *std::ranges::find_if(world.machines, [&](auto& each) { return &each != &leader && &each != &damaged; });
  std::string earlier_watermark;
};

void add_torn_write(Machine& machine) {
  std::string log = contents_of(machine.log_path());
  log.resize(written_bytes(log));
  overwrite(machine.log_path(), log + log.substr(0, 15));
}

}  // namespace

TEST_CASE("A replica that has lost an acknowledged entry helps to elect no leader that lacks it") {
  AcknowledgedByTwo stage;
  std::string log = contents_of(stage.damaged.log_path());
  const std::size_t end = written_bytes(log);
  SECTION("the size of the first record is damaged") { log[3] ^= 1; }
  SECTION("the last record is damaged") { log[end - 3] ^= 1; }
  SECTION("the last sector reads as zeros") { zero_sector(log, end - 1); }
  SECTION("the last record is damaged after a power failure, which has undone its watermark") {
    log[end - 3] ^= 1;
    ++stage.damaged.boots;
    overwrite(stage.damaged.watermark_path(), stage.earlier_watermark);
  }
  overwrite(stage.damaged.log_path(), log);
  stage.damaged.start();
  stage.absent.start();
  CHECK(stage.error_of(get_of(1)).code == store::ErrorCode::unavailable);
  CHECK(stage.world.trace.contains("the log in /" + stage.damaged.name + "/replica/log"));
  stage.leader.start();
  stage.calm_down();
  CHECK(got(stage.user.await(get_of(1))) == 2);
}

TEST_CASE("A replica that has lost its last entry votes for one that has it, and gets it back") {
  AcknowledgedByTwo stage;
  const std::string log = contents_of(stage.damaged.log_path());
  overwrite(stage.damaged.log_path(), log.substr(0, written_bytes(log) - 3));
  stage.damaged.start();
  const ReplicaId id = stage.damaged.replica->report().id;
  stage.leader.start();
  CHECK(stage.increment() == 3);
  CHECK(stage.damaged.replica->report().id == id);
  CHECK(!stage.damaged.replica->doubt());
}

TEST_CASE("A power failure that tears a write on every member heals by itself") {
  Stage stage(GENERATE(1, 2, 3, 5));
  for (Machine& machine : stage.world.machines) machine.lose_power();
  for (Machine& machine : stage.world.machines) {
    const bool has_log = !contents_of(machine.log_path()).empty();
    if (has_log) add_torn_write(machine);
    machine.start();
    CHECK(machine.replica->doubt().is_unbounded == has_log);
  }
  CHECK(stage.increment() == 2);
  stage.calm_down();
  CHECK(stage.world.trace.contains("a write that was torn or damaged"));
  CHECK(!stage.world.trace.contains("is being rebuilt"));
}

TEST_CASE("A write that a kill has torn does not keep two of three voters from going on") {
  Stage stage(3);
  for (Machine& machine : stage.world.machines) machine.kill();
  for (const char* name : {"b", "c"}) {
    add_torn_write(stage.world.named(name));
    stage.world.named(name).start();
  }
  CHECK(stage.increment() == 2);
}

TEST_CASE("A sole voter only goes on without the end of its log if it had applied that") {
  Stage stage(1);
  Machine& sole = stage.world.machines[0];
  const std::string state_path = sole.directory + "/replica/data.mdb", earlier_state = contents_of(state_path);
  REQUIRE(stage.increment() == 2);
  stage.calm_down();
  sole.kill();
  const std::string log = contents_of(sole.log_path());
  overwrite(sole.log_path(), log.substr(0, written_bytes(log) - 3));
  const bool had_applied = GENERATE(true, false);
  if (!had_applied) overwrite(state_path, earlier_state);
  sole.start();
  CHECK(got(stage.user.await(get_of(1))) == (had_applied ? 2 : -1));
}

}  // namespace m31::tests
