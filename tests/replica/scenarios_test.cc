// What the design promises for particular events, each played in the simulator.
#include <sys/resource.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <filesystem>
#include <numeric>

#include "store/history/authors.h"
#include "store/lmdb_store.h"
#include "tests/replica/stage.h"

namespace m31::tests {
namespace {

using store::ErrorCode;

}  // namespace

TEST_CASE("A write with a version whose answer is lost gets the same answer again, and changes nothing") {
  Stage stage(1);
  const store::Batch batch{.commands = {{.key = data::Datum::of_int(1),
                                         .changes = {{0, store::Operation::add, data::Datum::of_int(1)}},
                                         .if_version = 1}},
                           .wants_last = true};
  std::int64_t value = 0;
  stage.world.loses_one_in = 1;
  stage.user.ask(write_of({store::Writes{{&batch, 1}}}), [&](const auto& answer) { value = incremented(answer); });
  stage.world.run_for(2 * second_ns);
  stage.world.machines[0].kill();
  stage.world.machines[0].start();
  stage.world.loses_one_in = 0;
  stage.world.run_until([&] { return value != 0; });
  CHECK(value == 2);
  CHECK(got(stage.user.await(get_of(1))) == 2);
}

TEST_CASE("A space is only added once the store has the voters that it asks for") {
  World world(1, 5, {});
  User user(world);
  world.run_for(second_ns / 10);
  world.create_store();
  const auto voters = [&] { return std::ranges::count_if(world.leader()->replica->report().seats, &Seat::votes); };
  REQUIRE(user.await(write_of({store::AddTag{"first"}})));
  CHECK(voters() == 3);
  REQUIRE(user.await(write_of({counters_space(2)})));
  CHECK(voters() == 5);
}

TEST_CASE("A minority refuses within ten seconds, names the silent voters, and still reads locally") {
  Stage stage(3);
  for (const char* name : {"b", "c"}) stage.world.named(name).kill();
  stage.world.run_for(3 * second_ns);
  const std::uint64_t began_ns = stage.world.now_ns();
  const store::Error error = stage.error_of(increment_of({1}));
  CHECK(error.message == "no quorum: 1 of 3 voters answers (b, c are silent); nothing was written");
  CHECK(stage.world.now_ns() - began_ns < 10 * second_ns);
  CHECK(stage.error_of(get_of(1)).code == ErrorCode::unavailable);
  CHECK(got(stage.user.await(get_of(1, Consistency::local))) == 1);
  stage.world.named("c").start();
  CHECK(stage.increment() == 2);
}

TEST_CASE("A write that a leader took before it lost its quorum has an unknown outcome") {
  Stage stage(3);
  stage.user.only = stage.world.leader();
  CHECK(stage.increment() == 2);
  for (Machine& machine : stage.world.machines)
    if (&machine != stage.user.only) machine.kill();
  CHECK(stage.error_of(increment_of({1})).code == ErrorCode::unknown_outcome);
}

TEST_CASE("Of two members, the learner has a write before it is acknowledged, unless it is silent") {
  Stage stage(2);
  Machine& learner = stage.world.named("b");
  stage.user.only = &stage.world.named("a");
  learner.slow_until_ns = UINT64_MAX;
  for (std::int64_t expected = 2; expected < 10; ++expected) {
    CHECK(stage.increment() == expected);
    CHECK(learner.replica->report().last_index == stage.user.only->replica->report().last_index);
  }
  learner.kill();
  CHECK(stage.increment() == 10);
}

TEST_CASE("An idle client is forgotten after an hour, and opens again") {
  Stage stage(1, {.expire_every_ns = second_ns});
  const auto clients = [&] {
    auto environment = store::open_environment(stage.world.machines[0].directory + "/replica", {});
    auto txn = environment.value()->read();
    return store::Tables(txn.value()).has_any(store::Database::meta, "q");
  };
  stage.world.machines[0].clock_offset_ns = 3500 * second_ns;
  stage.world.run_for(2 * second_ns);
  CHECK(clients());
  stage.world.machines[0].clock_offset_ns = 3700 * second_ns;
  stage.world.run_for(2 * second_ns);
  CHECK(!clients());
  CHECK(stage.increment() == 2);
}

TEST_CASE("One wrong clock does not move the stamps") {
  Stage stage(3);
  const std::uint64_t before_ns = stage.world.leader()->replica->report().applied_clock_ns;
  stage.world.leader()->clock_offset_ns = 86'400 * second_ns;
  CHECK(stage.increment() == 2);
  stage.calm_down();
  CHECK(stage.world.leader()->replica->report().applied_clock_ns < before_ns + 10 * second_ns);
}

TEST_CASE("A change of a higher level waits for all replicas to know it, and an older replica never skips it") {
  Stage stage(3);
  stage.world.may_replicas_stop = true;
  const auto restart = [&](const char* name, std::uint32_t level) {
    Machine& machine = stage.world.named(name);
    machine.kill();
    machine.tuning.level = level;
    machine.start();
    stage.world.run_for(3 * second_ns);
  };
  Write newer = increment_of({1});
  newer.level = known_level + 1;
  restart("a", newer.level);
  restart("b", newer.level);
  CHECK(stage.error_of(newer).message.ends_with("upgrade c"));
  CHECK(stage.increment() == 2);
  restart("c", newer.level);
  CHECK(incremented(stage.user.await(newer)) == 3);
  restart("c", known_level);
  CHECK(stage.world.named("c").replica->report().failure.ends_with("upgrade m31 on this machine"));
  restart("c", newer.level);
  stage.calm_down();
}

TEST_CASE("Members of a release before 0.6.0 do not count, and the error says what to do") {
  Stage stage(3);
  stage.world.may_replicas_stop = true;
  const auto restart_two = [&](std::uint32_t level) {
    for (const char* const name : {"b", "c"}) {
      stage.world.named(name).kill();
      stage.world.named(name).tuning.level = level;
      stage.world.named(name).start();
    }
    stage.world.run_for(5 * second_ns);
  };
  restart_two(required_level - 1);
  stage.user.stay_with(stage.world.named("a"));
  CHECK(stage.error_of(increment_of({1})).message.contains(outdated_member));
  restart_two(known_level);
  CHECK(stage.increment() == 2);
  stage.calm_down();
}

TEST_CASE("A replica whose disk is damaged or rolled back is moved aside, and learns again under a new id") {
  namespace fs = std::filesystem;
  Stage stage(3);
  stage.world.may_replicas_stop = true;
  Machine& victim = stage.follower();
  const ReplicaId before = victim.replica->report().id;
  const std::string replica = victim.directory + "/replica", old = stage.world.directory + "/old";
  fs::copy(replica, old, fs::copy_options::recursive);
  CHECK(stage.increment() == 2);
  stage.calm_down();
  victim.kill();
  SECTION("it is rolled back") {
    fs::remove_all(replica);
    fs::rename(old, replica);
  }
  SECTION("its log is lost") { fs::remove_all(replica + "/log"); }
  SECTION("its state is cut off") { fs::resize_file(replica + "/data.mdb", 100); }
  SECTION("it has applied something else") {
    const auto environment = store::open_environment(replica, {});
    CHECK(store::lmdb::write_whole(*environment.value(), [](store::lmdb::Transaction& txn) {
      store::Tables(txn).set_number("L", std::uint64_t{1} << 62);
      return 0;
    }));
  }
  victim.start();
  stage.world.run_for(second_ns);
  CHECK(stage.increment() == 3);
  stage.world.run_for(5 * second_ns);
  stage.calm_down();
  CHECK(victim.replica->report().id != before);
  CHECK(std::ranges::count_if(victim.replica->report().seats, &Seat::votes) == 3);
  CHECK(fs::exists(victim.directory + "/replaced-1/data.mdb"));
  stage.user.only = &victim;
  CHECK(got(stage.user.await(get_of(1, Consistency::local))) == 3);
}

TEST_CASE("A replica that cannot write stops, and goes on by itself when it can") {
  Stage stage(1);
  stage.world.may_replicas_stop = true;
  const auto former_handler = std::signal(SIGXFSZ, SIG_IGN);
  rlimit usual{};
  ::getrlimit(RLIMIT_FSIZE, &usual);
  const rlimit full{1, usual.rlim_max};
  ::setrlimit(RLIMIT_FSIZE, &full);
  const auto refused = stage.user.await(increment_of({1}));
  ::setrlimit(RLIMIT_FSIZE, &usual);
  std::signal(SIGXFSZ, former_handler);
  CHECK(!refused);
  CHECK(stage.world.trace.contains("has stopped: cannot write"));
  CHECK(stage.increment() == 2);
}

TEST_CASE("A replica that outgrows its limit stops, and keeps its copy and its vote") {
  Stage stage(3);
  stage.world.may_replicas_stop = true;
  Machine& small = stage.follower();
  const auto restart = [&](std::uint64_t disk_bytes_max) {
    small.kill();
    small.disk_bytes_max = disk_bytes_max;
    small.start();
  };
  restart(small.replica->report().used_bytes + 100'000);
  std::vector<std::int64_t> many(10'000);
  std::iota(many.begin(), many.end(), 2);
  CHECK(incremented(stage.user.await(increment_of(many))) == 1);
  stage.world.run_for(70 * second_ns);
  CHECK(small.replica->report().failure.contains("--disk"));
  CHECK(std::ranges::count_if(stage.world.leader()->replica->report().seats, &Seat::votes) == 3);
  restart(UINT64_MAX);
  stage.calm_down();
}

TEST_CASE("A read that waits for a voter is answered after that voter was removed") {
  Stage stage(3);
  for (Machine& machine : stage.world.machines) machine.slow_until_ns = UINT64_MAX;
  for (const char* name : {"c", "a", "b", "a", "b", "a"}) {
    User reader(stage.world);
    std::int64_t reads = 0;
    bool is_reading = true, has_stopped = false;
    const std::function<void(const store::Result<std::string>&)> read_again = [&](const auto& answer) {
      reads += got(answer) == 1;
      has_stopped = !is_reading;
      if (is_reading) reader.ask(get_of(1), read_again);
    };
    reader.ask(get_of(1), read_again);
    while (stage.user.await(Evict{name}) == codec::encode(false)) continue;
    stage.world.named(name).is_gone = true;
    is_reading = false;
    REQUIRE(stage.world.run_until([&] { return has_stopped; }));
    CHECK(reads > 0);
    stage.world.named(name).is_gone = name[0] == 'c';
    stage.world.run_for(15 * second_ns);
  }
}

TEST_CASE("A learner takes the vote of a voter that stays silent") {
  Stage stage(4, {.replace_after_ns = 5 * second_ns});
  stage.world.named("a").kill();
  stage.world.run_for(10 * second_ns);
  stage.calm_down();
  stage.follower().kill();
  CHECK(stage.increment() == 2);
}

TEST_CASE("A key has exactly the rights that it was granted, and no more than its relay") {
  Stage stage(3);
  User guest(stage.world, {{"guest"}}), relayed(stage.world, {{"guest", "relay"}});
  const auto is_denied = [](User& user, Question question) {
    const auto answer = user.await(std::move(question));
    return !answer && answer.error().code == ErrorCode::denied;
  };
  const auto grant = [&](const char* key, Rights rights) {
    CHECK(stage.user.await(Grant{key, "", rights}));
    stage.calm_down();
  };
  const std::vector<Question> of_administrators{Grant{"guest", "", Rights::write},
                                                Evict{"a"},
                                                BeginCopy{},
                                                FetchCopy{},
                                                Describe{},
                                                DescribeFully{},
                                                DescribeFolder{},
                                                Fence{1, "a"},
                                                Drain{"a"},
                                                UploadBackup{},
                                                BeginGeneration{.generation = {1}}};
  for (const Question& question :
       std::vector<Question>{get_of(1), get_of(1, Consistency::local), increment_of({1}), AwaitCommit{}})
    CHECK(is_denied(guest, question));
  grant("guest", Rights::read);
  CHECK(got(guest.await(get_of(1))) == 1);
  CHECK(guest.await(write_of({store::Watch{0}})));
  CHECK(is_denied(guest, increment_of({1})));
  grant("guest", Rights::administer);
  CHECK(incremented(guest.await(increment_of({1}))) == 2);
  for (const Question& question : of_administrators) CHECK(is_denied(guest, question));
  CHECK(is_denied(relayed, get_of(1)));
  grant("relay", Rights::read);
  CHECK(got(relayed.await(get_of(1))) == 2);
  CHECK(is_denied(relayed, increment_of({1})));
  grant("guest", Rights::none);
  CHECK(is_denied(guest, get_of(1)));
}

TEST_CASE("A grant and its withdrawal take effect before they are acknowledged") {
  Stage stage(3);
  for (Machine& machine : stage.world.machines) machine.commit_ns = second_ns / 20;
  for (Machine& machine : stage.world.machines) {
    User guest(stage.world, {{"guest"}});
    guest.stay_with(machine);
    for (int round = 0; round < 10; ++round) {
      REQUIRE(stage.user.await(Grant{"guest", "", Rights::read}));
      CHECK(guest.await(get_of(1, round % 2 ? Consistency::local : Consistency::linearizable)));
      REQUIRE(stage.user.await(Grant{"guest", "", Rights::none}));
      const auto answer = guest.await(get_of(1));
      CHECK((!answer && answer.error().code == ErrorCode::denied));
      stage.calm_down();
    }
  }
}

}  // namespace m31::tests
