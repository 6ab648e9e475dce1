#include "runtime/shared_store/shards/shard_store.h"

#include <cerrno>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/shards/bases.h"
#include "runtime/shared_store/shards/row_pages.h"
#include "store/history/authors.h"
#include "store/history/expiry.h"
#include "store/history/merge.h"
#include "store/history/watch_feed.h"
#include "store/history/watch_feed_reader.h"
#include "store/lmdb/formats.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t looked_up_bytes_max = std::size_t{64} << 20;

ShardHead read_shard_head(store::Tables& tables) {
  const auto head = codec::decode<ShardHead>(tables.get(store::Database::meta, store::applied_row).value_or(""));
  if (!head) tables.damaged("it does not say how far its queue was applied");
  return head.value_or(ShardHead{});
}

std::unexpected<store::Error> broken_row(const std::string& why) {
  return std::unexpected(store::Error{store::ErrorCode::damaged, "a row of its queue " + why});
}

}  // namespace

RowPage meta_page_of_shard(const QueuePosition& position, std::map<std::string, std::string> rows) {
  rows["f"] = store::number_bytes(store::store_format);
  rows[std::string(store::applied_row)] = codec::encode(ShardHead{position});
  RowPage page{static_cast<std::uint32_t>(store::Database::meta)};
  for (const auto& [key, value] : rows) add_to_page(key, value, page);
  return page;
}

template <class T, class Body>
store::Result<T> ShardStore::reading(store::Catalogue& catalogue, Body body) const {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  if (auto refreshed = catalogue.refresh(*txn); !refreshed) return std::unexpected(refreshed.error());
  const store::KnownSpace* const space = catalogue.find(shard_.space);
  if (!space) return std::unexpected(store::no_such_space(shard_.space));
  store::Tables tables(*txn);
  return tables.checked<T>(body(tables, *space));
}

store::Result<CopyReport> ShardStore::report() {
  store_.share_index_lag(
      reading<std::uint32_t>(catalogue_, [](auto&, const auto& space) { return shard_count_of(space); }).value_or(1));
  const bool has_index = !store_.indexed_spaces().value_or(std::vector<std::uint32_t>()).empty();
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  store::Tables tables(*txn);
  const ShardHead head = read_shard_head(tables);
  CopyReport report{.shard = shard_,
                    .health = CopyReport::Health::sound,
                    .synced = head.position,
                    .received = head.position,
                    .digest = head.digest,
                    .records = tables.number(store::count_key(shard_.space)),
                    .used_bytes = environment_->used_bytes(),
                    .has_index = has_index};
  report.reusable_bytes = report.used_bytes;
  for (unsigned i = 0; i < store::lmdb::database_count; ++i)
    report.reusable_bytes -= std::min(report.reusable_bytes, txn->used_bytes(static_cast<store::Database>(i)));
  return tables.checked<CopyReport>(report);
}

store::Result<void> ShardStore::apply_commands(store::Tables& tables, const QueueRow& row) {
  CommandsReader reader(row.payload);
  store::Batch batch{.branch = reader.branch, .authors = reader.authors};
  while (reader.next()) reader.decode(batch.commands.emplace_back());
  if (!reader.is_sound()) return broken_row("cannot be read");
  const auto outcome = machine_.replay(tables, store::with_authors(store::Writes{{&batch, 1}}), row.end.stamp);
  return outcome ? store::without_value(outcome->batches.front()) : store::without_value(outcome);
}

// The root cannot know how much has expired in a shard, so one row removes all of it.
store::Result<void> ShardStore::sweep(store::Tables& tables, std::uint64_t stamp) {
  for (;;) {
    const auto outcome = machine_.replay(tables, {store::Sweep{}}, stamp);
    if (!outcome || outcome->number == 0) return store::without_value(outcome);
  }
}

store::Result<void> ShardStore::apply_row(store::Tables& tables, const QueueRow& row) {
  if (row.kind == QueueRow::Kind::commands) return apply_commands(tables, row);
  if (row.kind == QueueRow::Kind::seed) {
    const auto seed = codec::decode<Seed>(row.payload);
    if (!seed) return broken_row("cannot be read");
    seed->plant(tables, row.end.stamp);
    return {};
  }
  auto change = codec::decode<store::Change>(row.payload);
  if (!change) return broken_row("cannot be read");
  if (std::holds_alternative<store::Sweep>(*change)) return sweep(tables, row.end.stamp);
  const auto outcome = machine_.replay(tables, {std::move(*change)}, row.end.stamp);
  if (outcome && !outcome->conflicts.empty()) return broken_row("merges a branch that has conflicts");
  return store::without_value(outcome);
}

store::Result<void> ShardStore::apply(std::span<const std::string> rows) {
  store::Result<void> applied;
  const auto written = store::lmdb::write_whole(*environment_, [&](store::lmdb::Transaction& txn) {
    store::Tables tables(txn);
    ShardHead head = read_shard_head(tables);
    txn.begin_digest(head.digest);
    applied = {};
    for (const std::string& bytes : rows) {
      const auto row = QueueRow::parse(bytes);
      applied = row && row->previous == head.position ? apply_row(tables, *row) : broken_row("is out of order");
      if (!applied || tables.failure()) break;
      head.position = row->end;
    }
    head.digest = txn.digest();
    tables.put(store::Database::meta, store::applied_row, codec::encode(head));
    applied = tables.code() != 0 ? store::Result<void>() : tables.checked(applied);
    if (!applied || tables.failure()) catalogue_.forget();
    return applied ? tables.code() : ECANCELED;
  });
  if (!written) catalogue_.forget();
  return applied ? written : applied;
}

store::Result<asks::LookUp::Answer> ShardStore::look_up(std::span<const WantedBase> wanted) const {
  using Answer = asks::LookUp::Answer;
  const std::lock_guard lock(look_up_mutex_);
  return reading<Answer>(look_up_catalogue_, [&](store::Tables& tables, const auto& space) -> store::Result<Answer> {
    Answer answer{read_shard_head(tables).position.stamp};
    std::size_t bytes = 0;
    for (const WantedBase& each : wanted) {
      auto stored = read_base(tables, space, each);
      if (!stored) return std::unexpected(stored.error());
      bytes += stored->size();
      if (bytes > looked_up_bytes_max)
        return std::unexpected(store::in_space(space, store::ErrorCode::too_large,
                                               "one request depends on too many large records; use fewer at a time"));
      answer.stored.push_back(std::move(*stored));
    }
    return answer;
  });
}

store::Result<Trial> ShardStore::try_change(const store::Change& change) {
  Trial trial{shard_};
  const auto tried = store::lmdb::write_whole(*environment_, [&](store::lmdb::Transaction& txn) {
    store::Tables tables(txn);
    trial.stamp = read_shard_head(tables).position.stamp;
    const auto* const merge = std::get_if<store::MergeBranch>(&change);
    const auto branch = merge && catalogue_.refresh(txn) ? store::find_branch(tables, merge->name) : store::Branch{};
    if (branch && branch->number != 0)
      if (const auto plan = store::plan_merge(tables, catalogue_, *merge, *branch, trial.stamp, store::Rules::present))
        for (const store::Command& command : plan->batch.commands)
          trial.growth.add(*catalogue_.find(command.space), command);
    trial.outcome = machine_.replay(tables, {change}, trial.stamp + 1);
    if (const auto& failure = tables.failure()) trial.outcome = std::unexpected(*failure);
    return tables.code() != 0 ? tables.code() : ECANCELED;
  });
  catalogue_.forget();
  if (trial.stamp == 0) return std::unexpected(tried.error());
  using enum store::ErrorCode;
  const store::ErrorCode code = trial.outcome ? bad_record : trial.outcome.error().code;
  if (code == damaged || code == io || code == full || code == no_memory) return std::unexpected(trial.outcome.error());
  return trial;
}

store::Result<store::Versions> ShardStore::changes(const asks::ChangesFrom& ask) {
  return reading<store::Versions>(catalogue_, [&](store::Tables& tables, const store::KnownSpace& space) {
    if (ask.only_checks)
      return store::check_position(tables, space, ask.position).transform([] { return store::Versions{}; });
    store::Predicate predicate;
    return predicate.assign(space, ask.conditions).and_then([&] {
      return store::read_feed(tables, space, predicate, ask.position);
    });
  });
}

store::Result<Adoption> ShardStore::measure() {
  return reading<Adoption>(catalogue_, [&](store::Tables& tables, const store::KnownSpace& space) {
    return Adoption{
        read_shard_head(tables).position, measure_records(tables, space), space.definitions.size(),
        std::string(tables.get(store::Database::meta, store::row_of_space('i', shard_.space)).value_or(""))};
  });
}

}  // namespace m31::runtime::replication
