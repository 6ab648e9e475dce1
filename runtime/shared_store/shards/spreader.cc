#include "runtime/shared_store/shards/spreader.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/shards/bases.h"
#include "runtime/shared_store/shards/queue.h"
#include "store/history/tags_and_branches.h"
#include "store/history/view_reader.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/records/space_changes.h"

namespace m31::runtime::replication {
namespace {

using store::ErrorCode;
using store::Tables;
using MaybeRecord = std::optional<store::Record>;

constexpr std::uint64_t between_sweeps_ns = 1'000'000'000;

template <class... Kinds>
bool is_any_of(const store::Change& change) {
  return (std::holds_alternative<Kinds>(change) || ...);
}

// Evidence comes from one holder. If its fault counted as the replica's own, all replicas would stop at this entry.
store::Error as_refusal(store::Error error) {
  if (error.code == ErrorCode::damaged || error.code == ErrorCode::io || error.code == ErrorCode::full ||
      error.code == ErrorCode::no_memory)
    error.code = ErrorCode::bad_record;
  return error;
}

// Does to one record what store::Applier would, and returns the record if a step wants it.
store::Result<MaybeRecord> try_steps(std::span<const store::Step* const> steps, std::string_view stored,
                                     bool is_on_branch, std::uint64_t stamp) {
  store::RecordEdit edit;
  MaybeRecord wanted;
  auto refused = begin_edit(edit, *steps[0]->space, stored, steps[0]->command->key);
  for (const store::Step* const step : steps) {
    if (refused) break;
    const bool wants_before = step->is_wanted && step->command->deletes;
    if (wants_before && edit.exists()) wanted = edit.decoded();
    refused = edit.apply(*step->command, {}, stamp);
    if (refused || !edit.exists()) continue;
    if (step->is_wanted && !wants_before) wanted = edit.decoded();
    if (edit.stamp() == stamp && (is_on_branch || step == steps.back())) refused = edit.check_size();
  }
  if (refused) return std::unexpected(as_refusal(std::move(*refused)));
  return wanted;
}

void queue_commands(Tables& tables, const store::Spreading::Part& part) {
  static const store::Authorship nobody;
  const store::Authorship& named = part.named ? *part.named : nobody;
  std::map<ShardId, CommandsWriter> writers;
  for (const store::Step& step : part.steps) {
    if (step.command->only_checks && !step.forgets_labels) continue;
    const std::string_view key = part.prepared.key_of(step);
    const auto number = static_cast<std::size_t>(step.command - part.batch.commands.data());
    const auto& authors = step.space->space.options.versioning ? named.authors : nobody.authors;
    writers.try_emplace(shard_of_key(*step.space, key), part.batch.branch, authors)
        .first->second.add(key, *step.command, number < named.places.size() ? named.places[number] : 0);
  }
  for (const auto& [shard, writer] : writers) {
    ShardRow row = read_shard_row(tables, shard);
    append_to_queue(tables, shard, row, part.stamp, QueueRow::Kind::commands, writer.payload());
    write_shard_row(tables, shard, row);
  }
}

void queue_change(Tables& tables, ShardId shard, const store::Change& change, std::uint64_t stamp) {
  ShardRow row = read_shard_row(tables, shard);
  append_to_queue(tables, shard, row, stamp, QueueRow::Kind::change, codec::encode(change));
  if (is_any_of<store::AlterSpace, store::WidenSpace, store::AddBranch, store::DropBranch, store::MergeBranch>(change))
    row.barrier = stamp;
  write_shard_row(tables, shard, row);
}

void queue_for_space(Tables& tables, const store::KnownSpace& space, const store::Change& change, std::uint64_t stamp) {
  for (std::uint32_t number = 0; number < shard_count_of(space); ++number)
    queue_change(tables, {space.space.id, number}, change, stamp);
}

void sweep_until(Tables& tables, const store::KnownSpace& space, std::uint64_t stamp) {
  SpreadRow row = read_spread_row(tables, space.space.id);
  row.sweeps_until = std::max(row.sweeps_until, stamp);
  write_spread_row(tables, space.space.id, row);
}

// A shard in which nothing can expire is left alone, so that it stays closed.
bool take_turn_to_sweep(Tables& tables, const store::KnownSpace& space, std::uint64_t stamp) {
  SpreadRow row = read_spread_row(tables, space.space.id);
  if (stamp < row.swept + between_sweeps_ns || (space.space.options.keep_ns == 0 && row.swept >= row.sweeps_until))
    return false;
  row.swept = stamp;
  write_spread_row(tables, space.space.id, row);
  return true;
}

// Returns whether the shards of a space have to hear of a change that the root has made.
bool note_for_space(Tables& tables, const store::KnownSpace& space, const store::Change& change, std::uint64_t stamp) {
  if (const auto* const alteration = std::get_if<store::AlterSpace>(&change)) {
    if (alteration->name == space.space.name) sweep_until(tables, space, stamp);
    return alteration->name == space.space.name;
  }
  if (const auto* const widening = std::get_if<store::WidenSpace>(&change)) return widening->name == space.space.name;
  if (const auto* const watch = std::get_if<store::Watch>(&change)) {
    if (watch->space == space.space.id) sweep_until(tables, space, stamp + 2 * store::feed_kept_ns);
    return watch->space == space.space.id;
  }
  if (is_any_of<store::Sweep>(change)) return take_turn_to_sweep(tables, space, stamp);
  return is_any_of<store::AddTag, store::RemoveTag, store::AddBranch, store::DropBranch, store::MergeBranch>(change);
}

}  // namespace

Spreader::Spreader(const Evidence& evidence, bool is_alone) : evidence_(evidence), is_alone_(is_alone) {
  for (const Base& base : evidence.bases) bases_[base.of] = &base;
}

std::unexpected<store::Error> Spreader::lack(Wants wants) {
  lacking_ = std::move(wants);
  return std::unexpected(store::Error{ErrorCode::unavailable, "the shards have not been asked"});
}

store::Result<void> Spreader::foresee(Tables& tables, const store::Catalogue& catalogue,
                                      std::span<const store::Batch> batches, std::span<const store::Verdict> verdicts) {
  spaces_.clear();
  Foresight foresight([&](std::uint32_t id) -> const SpreadSpace* {
    const auto& known = catalogue.slots()[id];
    if (known->is_spread && !spaces_.contains(id)) spaces_[id] = read_spread_space(tables, known);
    return known->is_spread ? &spaces_[id] : nullptr;
  });
  forecasts_.assign(batches.size(), {});
  std::size_t count = 0;
  bool has_all = true;
  for (std::size_t i = 0; i < batches.size(); ++i) {
    if (!verdicts[i]) forecasts_[i] = foresight.add(batches[i]);
    count += forecasts_[i].wanted.size();
    for (const auto& [key, wanted] : forecasts_[i].wanted) {
      const auto base = bases_.find(wanted);
      has_all = has_all && base != bases_.end() &&
                can_roll_forward(spaces_[wanted.shard.space].shards[wanted.shard.number], *base->second);
    }
  }
  if (has_all) return {};
  if (count > codec::items_max)
    return std::unexpected(
        store::Error{ErrorCode::too_large, "one write can depend on at most " + std::to_string(codec::items_max) +
                                               " records of spread spaces; write fewer of them at a time"});
  Wants wants;
  for (const Foresight::Forecast& forecast : forecasts_)
    for (const auto& [key, wanted] : forecast.wanted) wants.bases.push_back(wanted);
  return lack(std::move(wants));
}

store::Result<MaybeRecord> Spreader::check(Tables& tables, const Part& part) {
  std::map<ShardId, std::vector<Base>> by_shard;
  for (const auto& [key, wanted] : forecasts_[part.number].wanted) by_shard[wanted.shard].push_back(*bases_.at(wanted));
  struct Checked {
    std::string_view stored;
    std::vector<const store::Step*> steps;
  };
  std::map<std::string_view, Checked> records;
  for (auto& [shard, bases] : by_shard) {
    if (auto rolled = roll_forward(tables, *spaces_[shard.space].known, bases); !rolled)
      return std::unexpected(as_refusal(std::move(rolled.error())));
    for (const Base& base : bases) records[base.of.key].stored = base.stored;
  }
  if (records.empty()) return {};
  for (const store::Step& step : part.steps)
    if (const auto found = records.find(part.prepared.key_of(step)); found != records.end())
      found->second.steps.push_back(&step);
  MaybeRecord last;
  for (const auto& [key, record] : records) {
    auto tried = try_steps(record.steps, record.stored, !part.batch.branch.empty(), part.stamp);
    if (!tried) return tried;
    if (*tried) last = std::move(*tried);
  }
  return last;
}

store::Result<MaybeRecord> Spreader::take(Tables& tables, const Part& part) {
  for (const auto& [id, growth] : forecasts_[part.number].growth) {
    const store::KnownSpace& space = *spaces_[id].known;
    if (part.batch.branch.empty())
      store::FeedWriter(tables, part.stamp).is_watched(id);  // A watch that has expired ends here as in the shards.
    else if (const auto view = store::ViewReader::open(tables, space, {.branch = part.batch.branch}); !view)
      return std::unexpected(view.error());
    SpreadRow row = read_spread_row(tables, id);
    row.ceilings.raise(space, growth);
    write_spread_row(tables, id, row);
  }
  has_written_ = true;
  auto last = check(tables, part);
  if (last) queue_commands(tables, part);
  return last;
}

store::Result<store::Outcome> Spreader::judge_by_trials(Tables& tables, const ShardMap& map,
                                                        const store::Change& change) {
  const auto* const merge = std::get_if<store::MergeBranch>(&change);
  if (merge && !store::find_branch(tables, merge->name)) return {};
  std::vector<ShardId> shards = shards_to_try(map, change);
  if (!shards.empty() && !is_alone_)
    return std::unexpected(store::Error{ErrorCode::bad_record, "a merge or a label needs a request of its own"});
  for (const ShardId shard : shards) {
    const auto trial = std::ranges::find(evidence_.trials, shard, &Trial::shard);
    const ShardRow& row = *map.find(shard);
    if (trial == evidence_.trials.end() || trial->stamp != row.last.stamp || row.is_recovering())
      return lack({.trials = std::move(shards)});
    used_trials_.push_back(&*trial);
  }
  store::Outcome joint;
  for (const Trial* const trial : used_trials_) {
    if (!trial->outcome) return std::unexpected(as_refusal(trial->outcome.error()));
    joint.number += trial->outcome->number;
    std::ranges::copy(trial->outcome->conflicts, std::back_inserter(joint.conflicts));
  }
  return joint;
}

store::Result<store::Outcome> Spreader::judge(Tables& tables, const store::Catalogue& catalogue,
                                              const store::Change& change) {
  used_trials_.clear();
  dropped_.reset();
  const auto* const addition = std::get_if<store::AddSpreadSpace>(&change);
  adds_space_ = addition && !catalogue.find(addition->add.space.name);
  if (may_need_trial(change)) return judge_by_trials(tables, read_shard_map(tables, catalogue), change);

  const auto* const drop = std::get_if<store::DropSpace>(&change);
  const auto* const alteration = std::get_if<store::AlterSpace>(&change);
  const auto* const widening = std::get_if<store::WidenSpace>(&change);
  const store::KnownSpace* const known = drop         ? catalogue.find(drop->name)
                                         : alteration ? catalogue.find(alteration->name)
                                         : widening   ? catalogue.find(widening->name)
                                                      : nullptr;
  if (!known || !known->is_spread) return {};
  const SpreadSpace space = read_spread_space(tables, catalogue.slots()[known->space.id]);
  if (!drop && std::ranges::any_of(space.shards, &ShardRow::is_recovering))
    return std::unexpected(store::in_space(*known, ErrorCode::unavailable,
                                           "it cannot be altered until its shards are back; see `m31d store status`"));
  if (drop && known->space.options.versioning && space.row.ceilings.has_had_records() &&
      !store::pinned_stamps(tables).empty())
    return std::unexpected(store::pinned_history_of(*known));
  if (drop) dropped_ = known->space.id;
  return {};
}

void Spreader::follow_trials(Tables& tables, const store::Catalogue& catalogue) {
  for (const Trial* const trial : used_trials_) {
    SpreadRow row = read_spread_row(tables, trial->shard.space);
    row.ceilings.raise(*catalogue.find(trial->shard.space), trial->growth);
    write_spread_row(tables, trial->shard.space, row);
  }
}

void Spreader::follow(Tables& tables, const store::Catalogue& catalogue, const store::Change& change,
                      std::uint64_t stamp) {
  has_written_ |= adds_space_ || dropped_ || !used_trials_.empty();
  if (dropped_) return remove_spread_space(tables, *dropped_);
  if (adds_space_) {
    const store::KnownSpace& added = *catalogue.slots().back();
    return begin_spread_space(tables, added, {}, std::vector<ShardRow>(shard_count_of(added)), stamp);
  }
  follow_trials(tables, catalogue);
  if (is_any_of<store::SetLabels, store::RemoveLabel>(change) && !used_trials_.empty())
    return queue_change(tables, used_trials_.front()->shard, change, stamp);
  for (const auto& known : catalogue.spaces()) {
    if (!known->is_spread || !note_for_space(tables, *known, change, stamp)) continue;
    queue_for_space(tables, *known, change, stamp);
    has_written_ = true;
  }
}

void begin_spread_space(Tables& tables, const store::KnownSpace& space, const SpreadRow& row,
                        std::vector<ShardRow> shards, std::uint64_t stamp) {
  tables.set_number("f", store::spread_format);
  write_spread_row(tables, space.space.id, row);
  for (std::uint32_t number = 0; number < shards.size(); ++number) {
    append_seed(tables, {space.space.id, number}, shards[number], stamp);
    write_shard_row(tables, {space.space.id, number}, shards[number]);
  }
  store::note_catalogue_change(tables);
}

}  // namespace m31::runtime::replication
