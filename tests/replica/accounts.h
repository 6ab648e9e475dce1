// A spread space of accounts on the simulated store, and the rules that its copies have to keep.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "runtime/shared_store/protocol/levels.h"
#include "runtime/shared_store/queries/queries.h"
#include "tests/replica/world.h"

namespace m31::tests {

inline store::AddSpreadSpace accounts_space(std::uint32_t partitions, std::uint32_t failures) {
  const types::Type* const number = types::basic(types::TypeKind::int_);
  return {{{.name = "account", .key = {"account", number}, .attributes = {{"n", number}}},
           {.partitions = partitions, .failures = failures}}};
}

inline store::Command deposit(std::int64_t account, std::int64_t amount) {
  return {.key = data::Datum::of_int(account), .changes = {{0, store::Operation::add, data::Datum::of_int(amount)}}};
}

inline Write batch_of(std::vector<store::Command> commands) {
  const store::Batch batch{.commands = std::move(commands)};
  return write_of({store::Writes{{&batch, 1}}});
}

inline store::Result<store::BatchResult> verdict_in(const store::Result<std::string>& answer) {
  auto outcome = decode_result<store::Result<store::Outcome>>(answer);
  return outcome ? std::move(outcome->batches.at(0)) : std::unexpected(outcome.error());
}

template <class Query>
Read read_of(Query query) {
  return {.queries = {encode_query(std::move(query))}};
}

// Returns the sum of the accounts below `end`, as one search finds them.
inline Read audit_of(std::int64_t end) {
  return read_of(queries::Search{0, {{"account", data::Datum::of_int(end), store::Comparison::less}}, SIZE_MAX});
}
inline std::optional<std::int64_t> audited(const store::Result<std::string>& answer) {
  const auto found = result_in<queries::Search>(answer);
  if (!found) return std::nullopt;
  std::int64_t sum = 0;
  for (const data::Datum& record : found->decoded()) sum += record.items[1].integer;
  return sum;
}

// Compares the most advanced root with what the holders have synced. It has to be called after every event.
class CopyWatch {
 public:
  explicit CopyWatch(World& world) : world_(world) {}

  const std::vector<ShardRow>& rows() const { return rows_; }
  std::size_t held_on(const Machine& machine) const {
    return std::ranges::count_if(rows_, [&](const ShardRow& row) {
      return std::ranges::any_of(row.copies,
                                 [&](auto& copy) { return copy.is_held && copy.holder.name == machine.name; });
    });
  }

  void check(std::size_t copies_min) {
    std::vector<ShardRow> before = rows_;
    for (const Machine& machine : world_.machines)
      if (machine.is_up()) look_at(machine);
    before.resize(rows_.size());
    for (std::uint32_t number = 0; number < rows_.size(); ++number) {
      const ShardRow& row = rows_[number];
      const auto has_all = [&](const ShardCopy& copy) {
        const auto found = synced_.find({copy.holder.name, number, copy.name});
        return found != synced_.end() && found->second >= row.trimmed.stamp;
      };
      const auto count = static_cast<std::size_t>(std::ranges::count_if(row.copies, has_all));
      if (row.trimmed.stamp != 0 && count + world_.disks_lost < copies_min)
        world_.violate("a write has too few copies");
      for (const ShardCopy& copy : row.copies) {
        const bool was_passed =
            row.trimmed != before[number].trimmed && std::ranges::count(before[number].copies, copy) > 0;
        if (world_.disks_lost == 0 && (copy.is_held || was_passed) && !has_all(copy))
          world_.violate("a copy on " + copy.holder.name + " is missing, or behind the queue");
      }
    }
  }

 private:
  void look_at(const Machine& machine) {
    ShardsReport said = machine.replica->shards_report();
    if (!said.spaces.empty() && machine.replica->applied_index() > applied_) {
      applied_ = machine.replica->applied_index();
      rows_ = std::move(said.spaces.front().shards);
    }
    auto before = std::exchange(synced_, {});
    for (const auto& [generation, copy] : said.kept) {
      const Key key{machine.name, copy.shard.number, copy.name};
      synced_[key] = std::max(before[key], copy.synced.stamp);
    }
    std::erase_if(before, [&](const auto& each) { return std::get<0>(each.first) == machine.name; });
    synced_.merge(before);
  }

  using Key = std::tuple<std::string, std::uint32_t, std::uint64_t>;  // member, shard, name
  World& world_;
  std::uint64_t applied_ = 0;
  std::vector<ShardRow> rows_;
  std::map<Key, std::uint64_t> synced_;
};

}  // namespace m31::tests
