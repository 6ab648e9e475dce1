#include "runtime/shared_store/shards/evidence.h"

#include <algorithm>
#include <utility>

#include "store/history/tags_and_branches.h"
#include "store/lmdb/key.h"
#include "store/records/prepare.h"
#include "store/records/search.h"

namespace m31::runtime::replication {
namespace {

// Two keys that were cut to their budget may be equal although their values differ. A zero byte of a string takes two.
bool may_have_long_key(const store::KnownSpace& space, const data::Datum& key) {
  const types::TypeKind kind = space.space.key.type->kind;
  const bool is_plain = kind == types::TypeKind::int_ || kind == types::TypeKind::string;
  if (is_plain && 2 * key.text.view().size() + 2 < store::component_bytes_max) return false;
  return space.key_of(key).size() == store::record_key_prefix_bytes + store::component_bytes_max;
}

const store::Subject* labeled_by(const store::Change& change) {
  if (const auto* const set = std::get_if<store::SetLabels>(&change)) return &set->subject;
  const auto* const removal = std::get_if<store::RemoveLabel>(&change);
  return removal ? &removal->subject : nullptr;
}

// What holds for all commands of one batch on one space.
struct Outlook {
  Outlook(const SpreadSpace& its_space, const Ceilings& its_ceilings, const Growth& growth)
      : space(its_space),
        ceilings(its_ceilings),
        may_be_too_large(ceilings.may_be_too_large(*space.known, growth)),
        is_recovering(std::ranges::any_of(space.shards, &ShardRow::is_recovering)) {}

  bool may_be_refused(const store::Command& command) const {
    const auto may_overflow = [&](const store::AttributeChange& change) {
      return change.operation == store::Operation::add && ceilings.may_overflow(change.attribute);
    };
    return command.if_stamp || command.if_version || std::ranges::any_of(command.changes, may_overflow) ||
           may_have_long_key(*space.known, command.key);
  }
  // No base is accepted for such a shard, so the batch waits until it is known which copy goes on.
  bool has_to_wait(const store::Command& command) const {
    return is_recovering &&
           space.shards[shard_of_key(*space.known, space.known->key_of(command.key)).number].is_recovering();
  }

  const SpreadSpace& space;
  const Ceilings& ceilings;
  const bool may_be_too_large, is_recovering;
};

}  // namespace

Foresight::Forecast Foresight::add(const store::Batch& batch) {
  Forecast forecast;
  std::uint32_t id = UINT32_MAX;
  const SpreadSpace* space = nullptr;
  Growth* growth = nullptr;
  for (const store::Command& command : batch.commands) {
    if (std::exchange(id, command.space) != command.space) {
      space = find_(id);
      if (space) growth = &forecast.growth[id];
    }
    if (space) growth->add(*space->known, command);
  }
  // No branch has such a name, so the batch is refused without a look-up.
  if (batch.branch.size() > store::mark_name_bytes_max) return forecast;
  for (const auto& [each, its_growth] : forecast.growth) {
    space = find_(each);
    Ceilings& ceilings = ceilings_.try_emplace(each, space->row.ceilings).first->second;
    ceilings.raise(*space->known, its_growth);
    const Outlook outlook(*space, ceilings, its_growth);
    for (const store::Command& command : batch.commands) {
      if (command.space != each) continue;
      const bool is_whole = (batch.wants_last && &command == &batch.commands.back()) ||
                            (outlook.may_be_too_large && !command.deletes && !command.only_checks);
      if (!is_whole && !outlook.may_be_refused(command) && !outlook.has_to_wait(command)) continue;
      const std::string key = space->known->key_of(command.key);
      forecast.wanted.try_emplace(key, WantedBase{shard_of_key(*space->known, key), batch.branch, key})
          .first->second.is_whole |= is_whole;
    }
  }
  return forecast;
}

bool may_need_trial(const store::Change& change) {
  const store::Subject* const subject = labeled_by(change);
  return subject ? subject->path.empty() : std::holds_alternative<store::MergeBranch>(change);
}

std::vector<ShardId> shards_to_try(const ShardMap& map, const store::Change& change) {
  std::vector<ShardId> shards;
  if (!may_need_trial(change)) return shards;
  if (const store::Subject* const subject = labeled_by(change)) {
    const SpreadSpace* const space = map.find(subject->space);
    if (!space) return shards;
    // Any shard refuses a key of the wrong type with the usual message.
    if (store::fault_of_key(*space->known, subject->key)) return {{subject->space, 0}};
    return {shard_of_key(*space->known, space->known->key_of(subject->key))};
  }
  map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace& space) {
    if (space.known->space.options.versioning && (space.row.ceilings.has_had_records() || row.is_recovering()))
      shards.push_back(shard);
  });
  return shards;
}

std::span<const store::Batch> batches_of(const store::Change& change) {
  if (const auto* const checkpoint = std::get_if<store::CommitCheckpoint>(&change)) return checkpoint->writes.batches;
  const auto* const writes = std::get_if<store::Writes>(&change);
  return writes ? std::span<const store::Batch>(writes->batches) : std::span<const store::Batch>();
}

Wants wants_of(const ShardMap& map, std::span<const store::Change> changes) {
  Wants wants;
  if (changes.size() == 1) wants.trials = shards_to_try(map, changes.front());
  Foresight foresight([&](std::uint32_t id) { return map.find(id); });
  const auto fits = [&](const store::Command& command) {
    const SpreadSpace* const space = map.find(command.space);
    return !space || store::fault_of(*space->known, command).empty();
  };
  for (const store::Change& change : changes)
    for (const store::Batch& batch : batches_of(change))
      if (std::ranges::all_of(batch.commands, fits))
        for (auto& [key, base] : foresight.add(batch).wanted) wants.bases.push_back(std::move(base));
  return wants;
}

}  // namespace m31::runtime::replication
