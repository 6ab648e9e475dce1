// A store whose replicas reach their limits, played in the simulator.
#include <catch2/catch.hpp>
#include <numeric>

#include "tests/replica/stage.h"

namespace m31::tests {
namespace {

constexpr std::uint64_t small_limit_bytes = 1 << 20;

std::vector<std::int64_t> counters_from(std::int64_t first, std::size_t count) {
  std::vector<std::int64_t> counters(count);
  std::iota(counters.begin(), counters.end(), first);
  return counters;
}

Write deletion_of(const std::vector<std::int64_t>& counters) {
  store::Batch batch;
  for (const std::int64_t counter : counters)
    batch.commands.push_back({.space = 1, .key = data::Datum::of_int(counter), .deletes = true});
  return write_of({store::Writes{{&batch, 1}}});
}

// Its second space has no history, so that deleting frees pages.
struct LimitedStage : Stage {
  explicit LimitedStage(std::size_t machines) : Stage(machines) {
    store::AddSpace plain = counters_space();
    plain.space.name = "plain";
    plain.options.versioning = false;
    REQUIRE(user.await(write_of({plain})));
    limit_all(small_limit_bytes);
  }
  void limit_all(std::uint64_t bytes) {
    for (Machine& machine : world.machines) {
      machine.kill();
      machine.disk_bytes_max = bytes;
      machine.start();
    }
    calm_down();
  }
  store::Result<std::string> put(std::int64_t first, std::size_t count) {
    store::Batch batch;
    for (const std::int64_t counter : counters_from(first, count))
      batch.commands.push_back({.space = 1, .key = data::Datum::of_int(counter)});
    return user.await(write_of({store::Writes{{&batch, 1}}}));
  }
  void check_reads_and_backups() {
    CHECK(got(user.await(get_of(1))) == 1);
    CHECK(user.await(BeginCopy{}));
  }
};

}  // namespace

TEST_CASE("A write that does not fit is refused, and smaller ones go on") {
  LimitedStage stage(GENERATE(1, 3));
  const auto refused = stage.put(0, 100'000);
  REQUIRE(!refused);
  CHECK(refused.error().code == store::ErrorCode::full);
  CHECK(refused.error().message.contains("cannot take a write of"));
  CHECK(stage.increment() == 2);
}

TEST_CASE("A store that has grown beyond its limit serves reads, deletes and backups, and then writes again") {
  LimitedStage stage(GENERATE(1, 2, 3));
  std::int64_t stored = 0;
  while (stored < 100'000 && stage.put(stored, 7000)) stored += 7000;
  stage.world.run_for(3 * second_ns);
  REQUIRE(stage.world.leader()->replica->report().used_bytes > small_limit_bytes);
  CHECK(stage.error_of(increment_of({1})).message.contains("only takes deletes"));
  stage.check_reads_and_backups();

  stage.limit_all(small_limit_bytes);
  stage.check_reads_and_backups();
  if (stage.world.machines.size() == 3) stage.world.leader()->kill();
  stage.check_reads_and_backups();
  CHECK(!stage.put(0, 1));

  REQUIRE(stage.user.await(deletion_of(counters_from(0, stored))));
  stage.world.run_for(3 * second_ns);
  CHECK(stage.increment() == 2);
  CHECK(stage.world.violation == "");
}

TEST_CASE("Replicas compact themselves after a drop, and lose no write when they are killed meanwhile") {
  LimitedStage stage(GENERATE(1, 2, 3));
  const int kills_at = GENERATE(34, 38, 42, 46, 1000);
  stage.limit_all(3 * small_limit_bytes);
  std::int64_t stored = 0;
  while (stored < 200'000 && stage.put(stored, 5000)) stored += 5000;
  stage.world.run_for(second_ns);
  REQUIRE(stage.user.await(write_of({store::DropSpace{"plain"}})));
  stage.world.run_for(second_ns);
  for (int round = 0; round < 160; ++round) {
    stage.world.run_for(replica_tick_ns);
    if (round == kills_at) stage.limit_all(3 * small_limit_bytes);
    REQUIRE(stage.increment() == round + 2);
  }
  stage.calm_down();
  for (const Machine& machine : stage.world.machines) CHECK(machine.replica->report().used_bytes < small_limit_bytes);
  CHECK(stage.world.violation == "");
}

}  // namespace m31::tests
