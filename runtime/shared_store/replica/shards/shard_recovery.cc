#include "runtime/shared_store/replica/shards/shard_recovery.h"

#include <algorithm>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/shards/queue.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t holders_report_within_ns = 3 * second_ns;

auto copies_taken_over(const ShardView& view, ShardId shard, const ShardRow& row) {
  std::vector<std::pair<ShardCopy, QueuePosition>> found;
  for (const KnownDisk& disk : view.disks.all) {
    const ShardCopy copy{disk.holder, first_copy_name, true};
    const Sighting* const seen = disk.answers ? view.sighting_of(shard, copy) : nullptr;
    if (seen && seen->report.is_readable() && seen->report.synced.stamp >= row.trimmed.stamp)
      found.emplace_back(copy, seen->report.synced);
  }
  return found;
}

}  // namespace

bool ShardRecovery::has_copy(const ShardView& view, ShardId shard, const ShardRow& row) {
  return !copies_taken_over(view, shard, row).empty();
}

bool ShardRecovery::has_heard_all(const ShardView& view, ShardId shard) const {
  const auto has_reported = [&](const KnownDisk& disk) {
    if (!disk.answers) return true;
    const auto seen = view.sightings.find(disk.holder.disk);
    if (seen == view.sightings.end()) return false;
    const auto copy = seen->second.find(shard);
    return copy == seen->second.end() || copy->second.report.health != CopyReport::Health::opening;
  };
  return root_.host.now_ns() >= began_ns_ + holders_report_within_ns &&
         std::ranges::all_of(view.disks.all, has_reported);
}

std::optional<Adoption> ShardRecovery::measure(ShardId shard, const Holder& holder, const QueuePosition& position) {
  Measuring& measuring = measuring_.try_emplace(shard, root_.loopback).first->second;
  if (measuring.adoption && measuring.adoption->position == position) return measuring.adoption;
  if (!measuring.line.is_busy())
    measuring.line.ask(AskShard{.holder = holder,
                                .generation = root_.generation(),
                                .shard = shard,
                                .name = first_copy_name,
                                .ask = codec::encode(ShardAsk(asks::Measure{}))},
                       [&measuring](const store::Result<std::string>& answer) {
                         if (auto adoption = decode_answer<Adoption>(answer)) measuring.adoption = std::move(*adoption);
                       });
  return std::nullopt;
}

std::optional<ShardUpdate> ShardRecovery::plan_shard(const ShardView& view, store::Tables& tables, ShardId shard,
                                                     const ShardRow& row) {
  const auto found = copies_taken_over(view, shard, row);
  ShardUpdate update{shard, row.revision, 0, std::vector<ShardCopy>(), ShardUpdate::Event::recovered};
  if (found.empty()) return row.trimmed.stamp == 0 ? std::optional(update) : std::nullopt;
  const auto& [best, furthest] = *std::ranges::max_element(found, {}, [](auto& each) { return each.second.stamp; });
  const bool fits = queue_continues(tables, shard, row, furthest);
  if (!fits) {
    update.adoption = measure(shard, best.holder, furthest);
    if (!update.adoption) return std::nullopt;
  }
  for (const auto& [copy, position] : found)
    if (fits ? queue_continues(tables, shard, row, position) : position == furthest) update.copies->push_back(copy);
  return tables.failure() ? std::nullopt : std::optional(std::move(update));
}

void ShardRecovery::plan(const ShardView& view, std::vector<ShardUpdate>& updates) {
  view.map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
    if (!row.is_recovering()) return void(measuring_.erase(shard));
    if (!has_heard_all(view, shard)) return;
    auto txn = root_.environment->read();
    if (!txn) return;
    store::Tables tables(*txn);
    if (auto update = plan_shard(view, tables, shard, row)) updates.push_back(std::move(*update));
  });
}

}  // namespace m31::runtime::replication
