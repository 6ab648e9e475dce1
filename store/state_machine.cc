#include "store/state_machine.h"

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "store/files/block_rows.h"
#include "store/files/file_changes.h"
#include "store/files/placements.h"
#include "store/history/authors.h"
#include "store/history/expiry.h"
#include "store/history/merge.h"
#include "store/history/tags_and_branches.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/records/apply.h"
#include "store/records/labels.h"
#include "store/records/space_changes.h"
#include "store/records/tokens.h"
#include "store/sessions/service_rows.h"
#include "store/sessions/session_rows.h"
#include "store/spreading.h"

namespace m31::store {

// One attempt to apply an entry in a transaction. At first all batches are applied in one pass. If one of them is
// refused, the transaction is given up, and the next attempt has a nested transaction for each.
class StateMachine::Application {
 public:
  Application(StateMachine& machine, Tables& tables, bool is_careful)
      : machine_(machine), catalogue_(machine.catalogue_), tables_(tables), is_careful_(is_careful) {}

  Result<std::vector<Outcome>> apply(const Entry& entry, bool is_replay = false) {
    std::vector<Outcome> outcomes;
    failures_max_ = entry.failures_max;
    rules_ = entry.rules;
    spreading_ = entry.spreading;
    for (const Change& change : entry.changes) {
      stamp_ = is_replay ? entry.clock_ns : std::max(last_stamp(tables_) + 1, entry.clock_ns);
      auto outcome = concerns_shards(change) ? apply_with_shards(change) : apply_here(change);
      if (!outcome || tables_.failure())
        return std::unexpected(tables_.failure().value_or(outcome ? Error{} : outcome.error()));
      tables_.set_number(stamp_key(format_of(tables_)), stamp_);
      outcomes.push_back(std::move(*outcome));
    }
    return tables_.checked<std::vector<Outcome>>(std::move(outcomes));
  }
  bool needs_care() const { return needs_care_; }

 private:
  static Result<Outcome> done(const Result<void>& result) {
    return result.transform([] { return Outcome{}; });
  }
  const Catalogue& catalogue() {
    if (auto refreshed = catalogue_.refresh(tables_.txn()); !refreshed) tables_.fail(refreshed.error());
    return catalogue_;
  }

  Result<Outcome> apply_here(const Change& change) {
    return std::visit([&](const auto& held) { return apply(held); }, static_cast<const Change::variant&>(change));
  }
  bool concerns_shards(const Change& change) {
    return spreading_ && (format_of(tables_) == spread_format || std::holds_alternative<AddSpreadSpace>(change));
  }
  Result<Outcome> apply_with_shards(const Change& change);
  Result<std::optional<Record>> spread_batch(Tables& tables, std::span<const Batch> batches, std::uint32_t number);
  bool is_spread(const Subject& subject) {
    const KnownSpace* const space = subject.path.empty() ? catalogue().find(subject.space) : nullptr;
    return space && space->is_spread;
  }

  Result<Outcome> apply(const Writes& change);
  std::optional<Error> apply_together(std::span<const Batch> batches, std::vector<Verdict>& verdicts);
  void apply_each(std::span<const Batch> batches, std::vector<Verdict>& verdicts);
  std::vector<std::vector<std::uint32_t>> steps_by_batch(std::size_t count) const;
  Result<Outcome> apply(const MergeBranch& change);
  Result<Outcome> apply(const Sweep& change);

  Result<Outcome> apply(const RetireSessions& change) {
    std::size_t left = change.tokens_max;
    for (const Incarnation& session : change.sessions)
      if (!tables_.failure()) tables_.found(remove_tokens(tables_.txn(), session, left));
    return Outcome{.number = change.tokens_max - left};
  }
  Result<Outcome> apply(const AddSpace& change) { return done(add_space(tables_, catalogue(), change, failures_max_)); }
  Result<Outcome> apply(const AddSpreadSpace& change) { return apply(change.add); }
  Result<Outcome> apply(const AlterSpace& change) {
    return done(alter_space(tables_, catalogue(), change, stamp_, failures_max_, rules_));
  }
  Result<Outcome> apply(const WidenSpace& change) { return done(widen_space(tables_, catalogue(), change)); }
  Result<Outcome> apply(const DropSpace& change) {
    return drop_space(tables_, catalogue(), change.name).transform([](bool existed) {
      return Outcome{.number = existed};
    });
  }
  Result<Outcome> apply(const SetDefaults& change) { return done(set_defaults(tables_, change, failures_max_)); }
  Result<Outcome> apply(const AddTag& change) { return done(add_tag(tables_, change.name, stamp_)); }
  Result<Outcome> apply(const RemoveTag& change) { return done(remove_tag(tables_, change.name)); }
  Result<Outcome> apply(const AddBranch& change) { return done(add_branch(tables_, change.name, stamp_)); }
  Result<Outcome> apply(const DropBranch& change) { return done(drop_branch(tables_, change.name)); }
  Result<Outcome> apply(const Watch& change) { return done(renew_watch(tables_, change.space, stamp_)); }
  Result<Outcome> apply(const SetLabels& change) {
    if (is_spread(change.subject)) return {};
    return done(key_of_subject(tables_, catalogue(), change.subject).and_then([&](const std::string& key) {
      return set_labels(tables_, key, change.labels);
    }));
  }
  Result<Outcome> apply(const RemoveLabel& change) {
    if (is_spread(change.subject)) return {};
    return key_of_subject(tables_, catalogue(), change.subject).transform([&](const std::string& key) {
      return Outcome{.number = remove_label(tables_, key, change.name)};
    });
  }
  Result<Outcome> apply(const PutChunks& change) {
    for (const Chunk& chunk : change.chunks) tables_.put(Database::chunks, chunk.key, chunk.bytes);
    return {};
  }
  Result<Outcome> apply(const BeginUpload& change) {
    begin_upload(tables_, change, stamp_);
    return {};
  }
  Result<Outcome> apply(const PutFile& change) { return done(put_file(tables_, change, stamp_)); }
  Result<Outcome> apply(const RemoveFiles& change) { return Outcome{.number = remove_files(tables_, change, stamp_)}; }
  Result<Outcome> apply(const DropUploads& change) { return Outcome{.number = drop_uploads(tables_, change, stamp_)}; }
  Result<Outcome> apply(const Place& change) { return done(add_placement(tables_, change.rule)); }
  Result<Outcome> apply(const Unplace& change) { return Outcome{.number = remove_placement(tables_, change.rule)}; }
  Result<Outcome> apply(const AddBlock& change) { return done(add_block(tables_, change, stamp_)); }
  Result<Outcome> apply(const ChangeCopies& change) {
    change_copies(tables_, change, stamp_);
    return {};
  }
  Result<Outcome> apply(const DropChunks& change) {
    drop_chunks(tables_, change);
    return {};
  }
  Result<Outcome> apply(const AbandonUploads& change) {
    abandon_uploads(tables_, change);
    return {};
  }
  Result<Outcome> apply(const KeepDeadUploads&) {
    tables_.set_number(keep_dead_row, stamp_);
    return {};
  }
  Result<Outcome> apply(const AdoptSession& change) { return done(adopt_session(tables_, change)); }
  Result<Outcome> apply(const StagePieces& change) { return done(stage_pieces(tables_, change)); }
  Result<Outcome> apply(const CommitCheckpoint& change) {
    return commit_checkpoint(tables_, change, [&] { return apply(change.writes); });
  }
  Result<Outcome> apply(const EndSession& change) {
    end_session(tables_, change);
    return {};
  }
  Result<Outcome> apply(const NameServices& change) { return done(name_services(tables_, change)); }
  Result<Outcome> apply(const NameAuthors& change) {
    authors_ = change.of_batches;
    return {};
  }
  Result<Outcome> apply(const Upgrade&) {
    const std::uint64_t format = format_of(tables_);
    raise_format(tables_);
    return Outcome{.number = format};
  }

  StateMachine& machine_;
  Catalogue& catalogue_;
  Tables& tables_;
  const bool is_careful_;
  bool needs_care_ = false;
  std::uint32_t failures_max_ = 0;
  Rules rules_ = Rules::present;
  Spreading* spreading_ = nullptr;
  const VersionFloors* floors_ = nullptr;       // while the batch of a merge is applied
  std::span<const Authorship> authors_;         // of the next batches
  std::vector<MergeConflict> shard_conflicts_;  // of the merge that is being applied
  std::uint64_t stamp_ = 0;  // of the change that is being applied; afterwards the last one that it has used
};

std::vector<std::vector<std::uint32_t>> StateMachine::Application::steps_by_batch(std::size_t count) const {
  std::vector<std::vector<std::uint32_t>> steps(count);
  for (const std::uint32_t step : machine_.prepared_.order) steps[machine_.prepared_.steps[step].batch].push_back(step);
  return steps;
}

// A merge is made in the root and in all shards, or nowhere.
Result<Outcome> StateMachine::Application::apply_with_shards(const Change& change) {
  auto of_shards = spreading_->judge(tables_, catalogue(), change);
  if (!of_shards) return of_shards;
  shard_conflicts_ = std::move(of_shards->conflicts);
  auto outcome = apply_here(change);
  if (!outcome || !outcome->conflicts.empty() || tables_.failure()) return outcome;
  outcome->number += of_shards->number;
  spreading_->follow(tables_, catalogue(), change, stamp_);
  return outcome;
}

Result<std::optional<Record>> StateMachine::Application::spread_batch(Tables& tables, std::span<const Batch> batches,
                                                                      std::uint32_t number) {
  const Prepared& prepared = machine_.prepared_;
  const auto steps = std::ranges::equal_range(prepared.spread, number, {}, &Step::batch);
  if (steps.empty()) return {};
  const Authorship* const named = number < authors_.size() ? &authors_[number] : nullptr;
  return spreading_->take(tables, {number, batches[number], named, prepared, steps, stamp_ + number});
}

std::optional<Error> StateMachine::Application::apply_together(std::span<const Batch> batches,
                                                               std::vector<Verdict>& verdicts) {
  const Prepared& prepared = machine_.prepared_;
  Applier applier(tables_, stamp_, floors_, {tables_, batches, authors_});
  std::vector<bool> is_on_trunk(batches.size(), false);
  std::vector<std::vector<std::uint32_t>> steps;
  for (std::uint32_t i = 0; i < batches.size(); ++i) {
    if (verdicts[i]) continue;
    const auto is_new = applier.admit(batches[i]);
    if (!is_new) return is_new.error();
    auto last = *is_new ? spread_batch(tables_, batches, i) : std::nullopt;
    if (!last) return last.error();
    verdicts[i] = BatchResult{!*is_new, std::move(*last)};
    is_on_trunk[i] = *is_new && batches[i].branch.empty();
    if (!*is_new || is_on_trunk[i]) continue;
    // A branch reads the trunk only at its base, so it does not matter that the trunk's batches come later.
    if (steps.empty()) steps = steps_by_batch(batches.size());
    if (auto refused = applier.run_on_branch(batches[i].branch, prepared, steps[i])) return refused;
  }
  if (auto refused = applier.run(prepared, prepared.order, is_on_trunk)) return refused;
  for (auto& [batch, record] : applier.wanted()) verdicts[batch] = BatchResult{.last = std::move(record)};
  return std::nullopt;
}

void StateMachine::Application::apply_each(std::span<const Batch> batches, std::vector<Verdict>& verdicts) {
  const Prepared& prepared = machine_.prepared_;
  const auto steps = steps_by_batch(batches.size());
  const std::vector<bool> all(batches.size(), true);
  for (std::uint32_t i = 0; i < batches.size() && !tables_.failure(); ++i) {
    if (verdicts[i]) continue;
    auto inner = tables_.txn().nested();
    if (!inner) return tables_.fail(inner.error());
    Tables tables(*inner);
    Applier applier(tables, stamp_, floors_, {tables, batches, authors_});
    const auto is_new = applier.admit(batches[i]);
    std::optional<Error> refused = is_new ? std::nullopt : std::optional(is_new.error());
    if (is_new && *is_new)
      refused = batches[i].branch.empty() ? applier.run(prepared, steps[i], all)
                                          : applier.run_on_branch(batches[i].branch, prepared, steps[i]);
    auto last = is_new && *is_new && !refused ? spread_batch(tables, batches, i) : std::nullopt;
    if (!last) refused = last.error();
    if (tables.failure()) refused = tables.failure();
    tables_.found(refused ? tables.code() : inner->commit());
    BatchResult result{is_new && !*is_new, std::move(last).value_or(std::nullopt)};
    for (auto& [batch, record] : applier.wanted()) result.last = std::move(record);
    verdicts[i] = refused ? Result<BatchResult>(std::unexpected(*refused)) : std::move(result);
  }
}

Result<Outcome> StateMachine::Application::apply(const Writes& change) {
  const std::span<const Batch> batches = change.batches;
  // Another process may have altered a space since the batches were prepared.
  if (catalogue().reloads() != machine_.prepared_reloads_ || machine_.prepared_batches_ != batches.data())
    machine_.prepare_writes(batches);
  std::vector<Verdict> verdicts = machine_.refusals_;
  if (!machine_.prepared_.spread.empty()) {
    if (!spreading_) return std::unexpected(spread_elsewhere(*machine_.prepared_.spread.front().space));
    if (auto foreseen = spreading_->foresee(tables_, catalogue_, batches, verdicts); !foreseen) return done(foreseen);
  }
  if (is_careful_) {
    apply_each(batches, verdicts);
  } else if (auto refused = apply_together(batches, verdicts)) {
    needs_care_ = tables_.code() == 0;
    return std::unexpected(std::move(*refused));
  }
  authors_ = {};
  stamp_ += std::max<std::size_t>(batches.size(), 1) - 1;
  if (has_feed_to_trim(tables_, stamp_)) trim_feed(tables_, catalogue_, stamp_);
  Outcome outcome;
  for (Verdict& verdict : verdicts)
    if (verdict) outcome.batches.push_back(std::move(*verdict));
  return outcome;
}

Result<Outcome> StateMachine::Application::apply(const MergeBranch& change) {
  const auto branch = find_branch(tables_, change.name);
  auto plan = branch.and_then(
      [&](const Branch& found) { return plan_merge(tables_, catalogue(), change, found, stamp_, rules_); });
  if (!plan) return std::unexpected(plan.error());
  std::ranges::move(std::exchange(shard_conflicts_, {}), std::back_inserter(plan->conflicts));
  sort_conflicts(plan->conflicts);
  if (!plan->conflicts.empty() || tables_.failure()) return Outcome{.conflicts = std::move(plan->conflicts)};
  machine_.prepared_batches_ = nullptr;
  floors_ = &plan->floors;
  const NameAuthors named = authors_change_for({&plan->batch, 1}).value_or(NameAuthors());
  authors_ = named.of_batches;
  auto written = apply(Writes{{&plan->batch, 1}});
  floors_ = nullptr;
  machine_.prepared_batches_ = nullptr;
  if (!written || tables_.failure()) return written;
  if (!written->batches[0]) return std::unexpected(written->batches[0].error());
  reset_branch(tables_, change.name, *branch, stamp_);
  for (const auto& [row, record] : plan->kept_rows) tables_.put(Database::branches, row, record);
  return Outcome{.number = plan->batch.commands.size()};
}

Result<Outcome> StateMachine::Application::apply(const Sweep&) {
  if (has_feed_to_trim(tables_, stamp_)) {
    trim_feed(tables_, catalogue(), stamp_);
    return Outcome{.number = 1};
  }
  for (const auto& space : catalogue().spaces()) {
    if (!has_versions_to_expire(tables_, *space, stamp_)) continue;
    expire_versions(tables_, *space, stamp_);
    return Outcome{.number = 1};
  }
  return {};
}

const std::vector<Verdict>& StateMachine::prepare_writes(std::span<const Batch> batches) {
  prepared_batches_ = nullptr;
  prepared_.clear();
  refusals_.assign(batches.size(), std::nullopt);
  prepare(catalogue_, batches, refusals_, prepared_);
  prepared_batches_ = batches.data();
  prepared_reloads_ = catalogue_.reloads();
  return refusals_;
}

// `transact` runs its argument in a transaction, which it commits if that returns 0.
template <class Transact>
Result<std::vector<Outcome>> StateMachine::run(const Entry& entry, Transact transact) {
  const bool changes_spaces = std::ranges::any_of(entry.changes, [](const Change& change) {
    return std::holds_alternative<AddSpace>(change) || std::holds_alternative<AlterSpace>(change) ||
           std::holds_alternative<DropSpace>(change) || std::holds_alternative<AddSpreadSpace>(change) ||
           std::holds_alternative<WidenSpace>(change);
  });
  Result<std::vector<Outcome>> outcomes;
  bool needs_care = false;
  const auto attempt = [&](lmdb::Transaction& txn) {
    Tables tables(txn);
    Application application(*this, tables, needs_care);
    outcomes = application.apply(entry);
    needs_care |= application.needs_care();
    if (changes_spaces) catalogue_.forget();
    if (tables.code() == 0) return outcomes ? 0 : ECANCELED;
    outcomes = {};  // The caller words this failure as one of writing, or tries again with a larger map.
    return tables.code();
  };
  Result<void> written = transact(attempt);
  if (!outcomes && needs_care) {
    outcomes = {};
    written = transact(attempt);
  }
  prepared_batches_ = nullptr;
  prepared_.clear();
  if (outcomes && !written) return std::unexpected(written.error());
  return outcomes;
}

Result<std::vector<Outcome>> StateMachine::commit(lmdb::Environment& environment, const Entry& entry) {
  bool is_of_replica = false;
  auto outcomes = run(entry, [&](const auto& attempt) {
    return lmdb::write_whole(environment, [&](lmdb::Transaction& txn) {
      is_of_replica = is_replica(txn);
      return is_of_replica ? ECANCELED : attempt(txn);
    });
  });
  if (!is_of_replica) return outcomes;
  return std::unexpected(Error{ErrorCode::not_writable, "the store in " + environment.directory() +
                                                            " is a replica of a shared store, and can only be read; "
                                                            "use `--store shared`, or restore a backup of it"});
}

Result<std::vector<Outcome>> StateMachine::apply(Tables& outer, const Entry& entry) {
  return run(entry, [&](const auto& attempt) -> Result<void> {
    auto inner = outer.txn().nested();
    if (!inner) outer.fail(inner.error());
    const int code = inner ? attempt(*inner) : ECANCELED;
    // A key that LMDB cannot take is the entry's fault, and is refused alike on every replica.
    if (code == lmdb::bad_size) return std::unexpected(Error{ErrorCode::bad_record, "a name or a key is too long"});
    if (code != ECANCELED) outer.found(code == 0 ? inner->commit() : code);
    return outer.checked<void>({});
  });
}

// The root has checked `failures` against the members, so no limit applies here.
Result<Outcome> StateMachine::replay(Tables& tables, std::vector<Change> changes, std::uint64_t stamp) {
  auto outcomes = Application(*this, tables, false).apply({stamp, std::move(changes), UINT32_MAX}, true);
  prepared_batches_ = nullptr;
  prepared_.clear();
  return std::move(outcomes).transform([](std::vector<Outcome> all) { return std::move(all.back()); });
}

std::uint64_t wall_clock_ns() {
  const std::chrono::nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::max<std::int64_t>(now.count(), 0));
}

Result<Outcome> commit_changes(lmdb::Environment& environment, std::vector<Change> changes) {
  Catalogue catalogue;
  StateMachine machine(catalogue);
  Entry entry{wall_clock_ns(), std::move(changes)};
  auto outcomes = machine.commit(environment, entry);
  if (!outcomes) return std::unexpected(outcomes.error());
  return std::move(outcomes->back());
}

}  // namespace m31::store
