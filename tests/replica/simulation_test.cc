// Random faults under a load of increments and reads. tests/README.md says how to run more seeds, and how to replay
// one.
#include <catch2/catch.hpp>
#include <cstdio>

#include "store/backup/snapshot.h"
#include "tests/replica/counters.h"
#include "tests/replica/disk_faults.h"
#include "tests/replica/faults.h"
#include "tests/replica/file_bytes.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

constexpr std::uint64_t faulty_ns = 8 * second_ns, usual_seeds = 200;
constexpr std::int64_t shared_counter = 0;

// Each user increments its own counter and the shared one together, or reads the shared one. The values of a counter
// order its writes, so it takes no search to see whether the history is linearizable.
class Workload {
 public:
  explicit Workload(World& world) : world_(world) {
    for (std::int64_t counter = 1; counter <= 3; ++counter) go_on(users_.emplace_back(User(world), counter));
    ask_former_leaders();
  }

  void stop() { is_stopping_ = true; }
  bool has_stopped() const { return busy_ == 0; }

  void check_totals(User& user) {
    std::int64_t sum = 0;
    for (const Counting& each : users_) {
      const std::int64_t value = got(user.await(get_of(each.counter)));
      if (value < each.acknowledged || value > each.acknowledged + each.in_doubt)
        world_.violate("a counter is " + std::to_string(value) + " after " + std::to_string(each.acknowledged) +
                       " increments, and " + std::to_string(each.in_doubt) + " in doubt");
      sum += value;
    }
    if (got(user.await(get_of(shared_counter))) != sum || sum < highest_) world_.violate("the shared counter is wrong");
  }

 private:
  struct Counting {
    User user;
    std::int64_t counter, acknowledged = 0, in_doubt = 0;
  };

  void go_on(Counting& counting) {
    if (is_stopping_) return;
    ++busy_;
    world_.at(world_.now_ns() + world_.below(250 * millisecond_ns), [this, &counting] {
      const bool reads = world_.one_in(2);
      counting.user.ask(reads ? Question(get_of(shared_counter)) : increment_of({counting.counter, shared_counter}),
                        [this, &counting, reads, floor = highest_](const store::Result<std::string>& answer) {
                          reads ? check_read(answer, floor) : check_write(counting, answer, floor);
                          --busy_;
                          go_on(counting);
                        });
    });
  }

  // A leader that does not know of its successor is the one that could answer with old data, and users seldom meet it.
  void ask_former_leaders() {
    if (is_stopping_) return;
    for (Machine& machine : world_.machines) {
      if (!machine.is_up() || !machine.replica->leads() || &machine == world_.leader()) continue;
      User& reader = readers_.emplace_back(world_);
      reader.only = &machine;
      reader.ask(get_of(shared_counter), [this, floor = highest_](const auto& answer) { check_read(answer, floor); });
    }
    world_.at(world_.now_ns() + 100 * millisecond_ns, [this] { ask_former_leaders(); });
  }

  void check_read(const store::Result<std::string>& answer, std::int64_t floor) {
    if (answer && got(answer) < floor) world_.violate("a read is stale");
    highest_ = std::max(highest_, got(answer));
  }

  void check_write(Counting& counting, const store::Result<std::string>& answer, std::int64_t floor) {
    counting.in_doubt += !answer && answer.error().code == store::ErrorCode::unknown_outcome;
    if (!answer) return;
    ++counting.acknowledged;
    const std::int64_t value = incremented(answer);
    if (value <= floor || !values_.insert(value).second) world_.violate("an acknowledged write was lost");
    highest_ = std::max(highest_, value);
  }

  World& world_;
  std::deque<Counting> users_;
  std::deque<User> readers_;
  std::set<std::int64_t> values_;
  std::int64_t highest_ = 0;  // that anybody has seen of the shared counter
  int busy_ = 0;
  bool is_stopping_ = false;
};

std::string records_in(const Machine& machine) {
  auto snapshot = store::Snapshot::open(machine.directory + "/replica");
  if (!snapshot) return snapshot.error().message;
  std::string rows;
  for (const auto database : {store::Database::records, store::Database::history})
    store::lmdb::for_each(snapshot->txn, database, {}, [&](std::string_view key, std::string_view value) {
      rows.append(key).append(value);
      return 0;
    });
  return rows;
}

std::string state_of(const Machine& machine) {
  const Report own = machine.is_up() ? machine.replica->report() : Report();
  std::string text = machine.name + (machine.is_gone ? ", which is gone," : "") + " has applied " +
                     std::to_string(own.applied) + " of " + std::to_string(own.last_index) + " in term " +
                     std::to_string(own.term) + ", and knows";
  for (const Seat& seat : own.seats) text.append(seat.votes ? " voter " : " learner ").append(seat.name);
  return text;
}

struct Simulated {
  std::string violation, trace;
};

Simulated simulate(std::uint64_t seed) {
  constexpr std::size_t machine_counts[] = {2, 3, 3, 4, 5, 5};
  const Tuning tuning{.log_bytes_max = seed % 4 == 0 ? UINT64_MAX : 1,
                      .snapshot_piece_bytes = 32 << 10,
                      .replace_after_ns = 2 * second_ns,
                      .expire_every_ns = 2 * second_ns};
  World world(seed, machine_counts[seed % std::size(machine_counts)], tuning);
  User user(world);
  world.create_store();
  if (!user.await(write_of({counters_space(world.below(3))}))) world.violate("the space was not added");
  Workload workload(world);
  const bool damages_logs = world.one_in(3);
  Faults faults(world, !damages_logs);
  DiskFaults disk_faults(world, damages_logs);
  for (const std::uint64_t end_ns = world.now_ns() + faulty_ns; world.now_ns() < end_ns && world.violation.empty();) {
    world.run_for(world.below(1500 * millisecond_ns));
    world.one_in(damages_logs ? 2 : 6) ? disk_faults.cause_one() : faults.cause_one();
  }
  faults.end();
  workload.stop();
  if (!world.run_until([&] { return workload.has_stopped() && faults.has_ended() && world.is_calm(); }))
    world.violate("the replicas do not recover");
  workload.check_totals(user);
  if (incremented(user.await(increment_of({-1}))) != 1) world.violate("the store takes no write after the faults");
  if (world.run_until([&] { return world.is_calm(); }))
    for (const Seat& seat : world.leader()->replica->report().seats)
      if (records_in(world.named(seat.member)) != records_in(*world.leader())) world.violate("the replicas differ");
  for (const Machine& machine : world.machines) world.note(state_of(machine));
  return {world.violation, world.trace};
}

}  // namespace

TEST_CASE("Under faults, each acknowledged write is applied once, no read is stale, and the replicas agree") {
  const std::uint64_t first = seed(), count = rounds(usual_seeds);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const auto [violation, trace] = simulate(seed);
    if (count == 1) std::fputs(trace.c_str(), stdout);
    INFO("seed " << seed);
    CHECK(violation == "");
    if (!violation.empty() && count <= usual_seeds) return;
  }
}

TEST_CASE("A simulation is the same each time") {
  const std::string trace = simulate(4).trace;
  CHECK(trace.contains("leads, in term 3"));
  CHECK(simulate(4).trace == trace);
}

TEST_CASE("A simulated machine does not notice what other programs write to the real file system") {
  World world(1, 3, Tuning{});
  world.create_store();
  world.run_for(second_ns);
  const std::uint64_t free_bytes = world.machines[0].replica->report().free_bytes;
  CHECK(free_bytes > 0);
  overwrite(world.directory + "/foreign", std::string(1 << 20, 'x'));
  world.run_for(30 * second_ns);
  CHECK(world.machines[0].replica->report().free_bytes == free_bytes);
}

}  // namespace m31::tests
