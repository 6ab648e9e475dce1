// Random faults under a load of transfers between the accounts of a spread space.
#include <catch2/catch.hpp>
#include <cstdio>
#include <deque>

#include "store/records/record.h"
#include "tests/replica/accounts.h"
#include "tests/replica/faults.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

constexpr std::int64_t account_count = 6, tally_account = 100, huge_account = 101;

std::int64_t sum_of_accounts_in(const RowPage& page) {
  if (static_cast<store::Database>(page.database) != store::Database::records) return 0;
  const types::Type* const type = accounts_space(1, 1).add.space.record_type();
  std::int64_t sum = 0;
  for (std::string_view rest = page.rows, key, stored; data::read_sized(rest, key) && data::read_sized(rest, stored);) {
    store::RecordView record;
    REQUIRE(store::read_record(stored, record) == nullptr);
    const data::Datum value = data::decode(type, record.body, SIZE_MAX).value();
    if (value.items[0].integer < account_count) sum += value.items[1].integer;
  }
  return sum;
}

// Transfers keep the sum of the accounts at 0. Each also adds to a tally, which shows whether it was applied once.
class Bank {
 public:
  explicit Bank(World& world) : world_(world) {
    for (int i = 0; i < 4; ++i) go_on(users_.emplace_back(world));
  }
  void stop() { is_stopping_ = true; }
  bool has_stopped() const { return busy_ == 0; }

  void check_totals(User& user) {
    if (audited(user.await(audit_of(account_count))) != 0) world_.violate("the sum is wrong after the faults");
    const auto tally = audited(user.await(audit_of(huge_account))).value_or(-1);
    if (tally < acknowledged_ || tally > acknowledged_ + in_doubt_) world_.violate("the tally is wrong");
  }

 private:
  void go_on(User& user) {
    if (is_stopping_) return;
    ++busy_;
    world_.at(world_.now_ns() + world_.below(150 * millisecond_ns), [this, &user] {
      constexpr void (Bank::*actions[])(User&) = {&Bank::transfer_blindly,
                                                  &Bank::transfer_by_reading,
                                                  &Bank::transfer_by_reading,
                                                  &Bank::audit,
                                                  &Bank::overflow,
                                                  &Bank::back_up};
      (this->*actions[world_.below(std::size(actions))])(user);
    });
  }
  void end(User& user) {
    --busy_;
    go_on(user);
  }
  std::int64_t any_account() { return static_cast<std::int64_t>(world_.below(account_count)); }

  void commit(User& user, std::vector<store::Command> commands) {
    commands.push_back(deposit(tally_account, 1));
    user.ask(batch_of(std::move(commands)), [this, &user](const store::Result<std::string>& answer) {
      in_doubt_ += !answer && answer.error().code == store::ErrorCode::unknown_outcome;
      acknowledged_ += verdict_in(answer).has_value();
      end(user);
    });
  }

  void transfer_blindly(User& user) { commit(user, {deposit(any_account(), 7), deposit(any_account(), -7)}); }

  void transfer_by_reading(User& user) {
    const std::int64_t from = any_account(), to = (from + 1 + any_account() % (account_count - 1)) % account_count;
    Read read;
    for (const std::int64_t account : {from, to, tally_account})
      read.queries.push_back(encode_query(queries::Get{0, data::Datum::of_int(account)}));
    user.ask(read, [=, this, &user, floor = acknowledged_](const store::Result<std::string>& answer) {
      std::vector<store::Record> found;
      for (auto& each :
           codec::decode<std::vector<std::string>>(answer.value_or("")).value_or(std::vector<std::string>()))
        if (const auto record = decode_result<ResultOf<queries::Get>>(each))
          found.push_back(record->value_or(store::Record{data::Datum::of_items({{}, {}})}));
      if (found.size() != 3) return end(user);
      if (found[2].value.items[1].integer < floor) world_.violate("a get is stale");
      const auto assign = [](std::int64_t account, const store::Record& before, std::int64_t amount) {
        store::Command command = deposit(account, before.value.items[1].integer + amount);
        command.changes[0].operation = store::Operation::assign;
        command.if_stamp = before.stamp;
        return command;
      };
      commit(user, {assign(from, found[0], -3), assign(to, found[1], 3)});
    });
  }

  void audit(User& user) {
    user.ask(audit_of(account_count), [this, &user](const store::Result<std::string>& answer) {
      if (audited(answer).value_or(0) != 0) world_.violate("a search has seen a part of a transfer");
      end(user);
    });
  }

  void back_up(User& user) {
    user.ask(BeginBackup{}, [this, &user](const store::Result<std::string>& answer) {
      auto views = decode_answer<BackupViews>(answer);
      views ? add_up(user, std::move(views->parts), {}, 0) : end(user);
    });
  }

  void add_up(User& user, std::vector<BackupViews::Part> parts, RowCursor from, std::int64_t sum) {
    if (parts.empty()) {
      if (sum != 0) world_.violate("a backup has a part of a transfer");
      return end(user);
    }
    const FetchRows fetch{parts.back().holder, {parts.back().view, std::move(from)}};
    user.ask(fetch, [this, &user, parts = std::move(parts), sum](const store::Result<std::string>& answer) mutable {
      const auto page = decode_answer<RowPage>(answer);
      if (!page) return end(user);
      if (!page->next) parts.pop_back();
      add_up(user, std::move(parts), page->next.value_or(RowCursor{}), sum + sum_of_accounts_in(*page));
    });
  }

  // The root has to refuse most of these, because a holder could not apply them. They also end the blind writes.
  void overflow(User& user) {
    if (acknowledged_ < 20) return transfer_blindly(user);
    commit(user, {deposit(huge_account, INT64_MAX / 2)});
  }

  World& world_;
  std::deque<User> users_;
  std::int64_t acknowledged_ = 0, in_doubt_ = 0;
  int busy_ = 0;
  bool is_stopping_ = false;
};

// Returns whether each shard has its copies, all of them equal and with nothing left in the queue.
bool have_shards_settled(World& world, std::size_t wanted) {
  if (!world.is_calm()) return false;
  const auto members = static_cast<std::size_t>(std::ranges::count(world.machines, false, &Machine::is_gone));
  const ShardsReport said = world.leader()->replica->shards_report();
  return std::ranges::all_of(said.spaces.at(0).shards, [&](const ShardRow& row) {
    return row.last == row.trimmed && row.copies.size() == std::min(wanted, members) &&
           std::ranges::all_of(row.copies, &ShardCopy::is_held);
  });
}

void compare_digests(World& world) {
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint64_t> digests;
  for (const Machine& machine : world.machines)
    for (const auto& [generation, copy] : machine.replica->shards_report().kept)
      if (copy.is_readable() &&
          digests.try_emplace({copy.shard.number, copy.synced.stamp}, copy.digest).first->second != copy.digest)
        world.violate("two copies of a shard differ");
}

std::pair<std::string, std::string> simulate_bank(std::uint64_t seed) {
  const std::size_t machines = 3 + seed % 3, wanted = machines == 5 && seed % 2 == 0 ? 3 : 2;
  Tuning tuning{.snapshot_piece_bytes = 32 << 10, .replace_after_ns = 2 * second_ns, .expire_every_ns = 2 * second_ns};
  if (wanted == 2 && seed % 4 != 0) tuning.grace_ns = 3 * second_ns;
  World world(seed, machines, tuning);
  User user(world);
  world.create_store();
  world.run_for(second_ns);
  if (!user.await(write_of({accounts_space(3, wanted - 1)}))) world.violate("the space was not added");
  Bank bank(world);
  Faults faults(world);
  CopyWatch watch(world);
  faults.may_wipe = [&] { return world.disks_lost == 0; };
  const auto run_until = [&](const std::function<bool()>& holds, std::uint64_t patience_ns) {
    // Members that are leaving or long silent may together leave fewer holders than the space wants.
    return world.run_until([&] { return watch.check(faults.wipes() ? wanted : 1), holds(); }, patience_ns);
  };
  for (const std::uint64_t end_ns = world.now_ns() + 10 * second_ns;
       world.now_ns() < end_ns && world.violation.empty();) {
    run_until([] { return false; }, world.below(1500 * millisecond_ns));
    faults.cause_one();
  }
  faults.end();
  bank.stop();
  if (!run_until([&] { return bank.has_stopped() && faults.has_ended() && have_shards_settled(world, wanted); },
                 60 * second_ns))
    world.violate("the shards do not settle");
  if (world.violation.empty()) bank.check_totals(user), compare_digests(world);
  for (const ShardRow& row : watch.rows()) {
    std::string line = "a shard has " + std::to_string(row.queued_bytes()) + " bytes queued for";
    for (const ShardCopy& copy : row.copies) line += (copy.is_held ? " " : " arriving ") + copy.holder.name;
    world.note(line);
  }
  return {world.violation, world.trace};
}

}  // namespace

TEST_CASE("Under faults, transfers in a spread space keep their sum, and each write keeps its copies") {
  constexpr std::uint64_t usual_bank_seeds = 60, stopping_seeds_max = 400;
  const std::uint64_t first = seed(), count = rounds(usual_bank_seeds);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const auto [violation, trace] = simulate_bank(seed);
    if (count == 1) std::fputs(trace.c_str(), stdout);
    INFO("seed " << seed);
    CHECK(violation == "");
    if (!violation.empty() && count <= stopping_seeds_max) return;
  }
}

}  // namespace m31::tests
