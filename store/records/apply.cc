#include "store/records/apply.h"

#include <algorithm>
#include <cstring>

#include "kernel/base/ensure.h"
#include "store/records/index.h"
#include "store/records/index_runs.h"
#include "store/lmdb/key.h"
#include "store/records/labels.h"
#include "store/records/record.h"
#include "store/records/tokens.h"
#include "store/history/view_reader.h"

namespace m31::store {
namespace {

[[gnu::always_inline]] inline void prefetch_steps(const Prepared& prepared, std::span<const std::uint32_t> order) {
  if (order.size() <= 16) return;
  __builtin_prefetch(&prepared.steps[order[16]]);
  const Step& later = prepared.steps[order[8]];
  __builtin_prefetch(prepared.key_of(later).data());
  __builtin_prefetch(prepared.body_of(later).end());
  if (later.body_size == 0) prefetch_commands(order.size(), [&](std::size_t ahead) { return prepared.steps[order[ahead]].command; });
}

}  // namespace

// One record under change.
struct Applier::Group {
  std::string_view key;
  const KnownSpace& space;
  bool is_watched = false;
  bool existed = false;
  bool is_recorded() const { return is_watched || space.space.options.versioning; }
};

std::optional<Error> Applier::load(Group& group, SortedCursor& records, const data::Datum& key) {
  group.existed = tables_.found(records.find(group.key));
  previous_.clear();
  if (!group.existed) {
    edit_.begin(group.space, group.space.space.options.versioning ? version_at_delete(tables_, group.key) : 0);
    return std::nullopt;
  }
  // Later writes may move the page that the record is on.
  old_copy_.assign(records.value());
  if (group.is_recorded()) previous_ = old_copy_;
  return edit_.begin(group.space, old_copy_, key);
}

// A batch's own later steps on this key come next: steps of one key are in the batches' order.
[[gnu::always_inline]] inline std::optional<Error> Applier::take(const Step& step, std::string_view body) {
  const bool wants_before = step.is_wanted && step.command->deletes;
  if (wants_before && edit_.exists()) wanted_[step.batch] = edit_.decoded();
  if (auto refused = edit_.apply(*step.command, body, first_stamp_ + step.batch)) return refused;
  if (step.is_wanted && !wants_before && edit_.exists()) wanted_[step.batch] = edit_.decoded();
  return std::nullopt;
}

// What a batch makes of a record is one version, and one change for watchers, whatever shares its transaction.
std::optional<Error> Applier::end_batch(const Group& group, std::uint32_t batch, const Command& last_write) {
  if (edit_.stamp() != first_stamp_ + batch) return std::nullopt;
  if (floors_) [[unlikely]]
    if (const auto floor = floors_->find(group.key); floor != floors_->end()) edit_.raise_version_to(floor->second);
  if (edit_.exists())
    if (auto refused = edit_.check_size()) return refused;
  if (!group.is_recorded()) return std::nullopt;
  edit_.encode(record_);
  if (group.space.space.options.versioning) {
    if (!previous_.empty()) keep_version(group.key, previous_);
    if (!edit_.exists()) keep_version(group.key, record_);
    authors_.add({0, group.space.space.id, edit_.stamp()}, group.key, batch, last_write);
  }
  if (group.is_watched && (edit_.exists() || !previous_.empty())) feed_.add(edit_.stamp(), group.key, previous_, record_);
  if (!edit_.exists()) record_.clear();
  previous_.swap(record_);
  return std::nullopt;
}

void Applier::store(const Group& group, SortedCursor& records, SortedCursor& behind) {
  const KnownSpace& space = group.space;
  bool changes_index = !group.existed && !space.indexed.empty();
  noted_.clear();
  if (group.existed) {
    const std::vector<std::string_view>&before = edit_.stored_fields(), &now = edit_.fields();
    changes_index = std::ranges::any_of(space.indexed, [&](std::uint32_t attribute) { return before[attribute + 1] != now[attribute + 1]; });
    if (changes_index) write_noted(space, before, noted_);
  }
  edit_.encode(record_);
  tables_.txn().add_to_digest(Database::records, group.key, record_);
  int code = changes_index ? behind.find(group.key) : 0;
  if (code == lmdb::not_found) code = behind.insert(group.key, noted_);
  if (code == 0) code = group.existed ? records.replace(group.key, record_) : records.insert(group.key, record_);
  if (code) tables_.found(code);
  if (!group.existed) ++new_records_of(space.space);
}

void Applier::keep_version(std::string_view key, std::string_view record) {
  RecordView view;
  ENSURE(read_record(record, view) == nullptr);
  tables_.put(Database::history, version_row(key, view.stamp), record);
}

// Takes away the record that the cursor stands on, with what the index has of it.
std::optional<Error> Applier::erase(const Group& group, SortedCursor& records, SortedCursor& behind) {
  const KnownSpace& space = group.space;
  const bool is_noted = tables_.found(behind.find(group.key));
  indexed_fields_.clear();
  for (std::uint32_t attribute : space.indexed) indexed_fields_.push_back(edit_.stored_fields()[attribute + 1]);
  bool is_sound = !is_noted || read_noted(space, behind.value(), indexed_fields_);
  const std::uint32_t run = run_of_record(tables_, space, group.key);
  for (std::size_t i = 0; is_sound && i < indexed_fields_.size(); ++i) {
    is_sound = unindexed_.add(space, 0, space.indexed[i], indexed_fields_[i], group.key, false);
    if (is_sound && run > 0) is_sound = unindexed_.add(space, run, space.indexed[i], indexed_fields_[i], group.key, false);
  }
  if (!is_sound) return in_space(space, ErrorCode::damaged, "the pending index update of a record is malformed");
  if (is_noted) tables_.found(behind.remove());
  tables_.txn().add_to_digest(Database::records, group.key, {});
  if (!tables_.failure()) tables_.found(records.remove());
  --new_records_of(space.space);
  return std::nullopt;
}

std::optional<Error> Applier::run(const Prepared& prepared, std::span<const std::uint32_t> order, const std::vector<bool>& active) {
  const auto step = [&](std::size_t i) -> const Step& { return prepared.steps[order[i]]; };
  const bool has_labels = tables_.txn().entry_count(Database::labels) > 0;
  {
    auto on_records = tables_.txn().cursor(Database::records);
    auto on_behind = tables_.txn().cursor(Database::behind);
    if (!tables_.found(on_records && on_behind ? 0 : lmdb::unreadable)) return tables_.failure();
    SortedCursor records(std::move(*on_records)), behind(std::move(*on_behind));
    for (std::size_t i = 0; i < order.size();) {
      if (!active[step(i).batch]) {
        ++i;
        continue;
      }
      prefetch_steps(prepared, order.subspan(i));
      Group group{.key = prepared.key_of(step(i)), .space = *step(i).space, .is_watched = feed_.is_watched(step(i).space->space.id)};
      if (auto refused = load(group, records, step(i).command->key)) return refused;
      for (bool has_more = true; has_more;) {
        const Step& taken = step(i);
        has_more = ++i < order.size() && prepared.key_of(step(i)) == group.key;
        if (!active[taken.batch]) continue;
        if (group.is_recorded() && taken.command->writes > 1)
          return in_space(group.space, ErrorCode::conflict, "its changes are recorded, so flushes cannot be added up");
        if (auto refused = take(taken, prepared.body_of(taken))) return refused;
        if (has_labels && taken.forgets_labels) remove_labels(tables_, group.key);
        if (has_more && step(i).batch == taken.batch) continue;
        if (auto refused = end_batch(group, taken.batch, *taken.command)) return refused;
      }
      if (tables_.failure()) return tables_.failure();
      if (edit_.stamp() < first_stamp_) continue;
      if (edit_.exists()) store(group, records, behind);
      else if (auto refused = group.existed ? erase(group, records, behind) : std::nullopt) return refused;
    }
    if (tables_.failure() || !tables_.found(records.flush()) || !tables_.found(behind.flush())) return tables_.failure();
  }
  tables_.found(unindexed_.write(tables_.txn()));
  for (auto [space, added] : std::exchange(new_records_, {}))
    tables_.set_number(count_key(space), tables_.number(count_key(space)) + static_cast<std::uint64_t>(added));
  feed_.finish();
  authors_.finish();
  return std::nullopt;
}

std::optional<Error> Applier::run_on_branch(const std::string& branch, const Prepared& prepared, std::span<const std::uint32_t> order) {
  std::optional<ViewReader> view;
  for (const KnownSpace* space = nullptr; const std::uint32_t& number : order) {
    const Step& step = prepared.steps[number];
    if (std::exchange(space, step.space) != step.space) {
      auto opened = ViewReader::open(tables_, *space, {.branch = branch});
      if (!opened) return opened.error();
      view.emplace(*opened);
    }
    const std::string_view key = prepared.key_of(step);
    old_copy_ = view->read(key);
    if (old_copy_.empty()) edit_.begin(*space, 0);
    else if (auto refused = edit_.begin(*space, old_copy_, step.command->key)) return refused;
    const std::uint64_t version = edit_.version();
    if (auto refused = take(step, prepared.body_of(step))) return refused;
    if (edit_.version() == version) continue;
    if (auto refused = edit_.exists() ? edit_.check_size() : std::nullopt) return refused;
    edit_.encode(record_);
    tables_.put(Database::branches, view->branch().row_of(key), record_);
    const bool is_last_of_key = &number == &order.back() || prepared.key_of(prepared.steps[(&number)[1]]) != key;
    if (is_last_of_key) authors_.add({view->branch().number, space->space.id, edit_.stamp()}, key, step.batch, *step.command);
  }
  authors_.finish();
  return std::nullopt;
}

// Steps come space by space.
std::int64_t& Applier::new_records_of(const Space& space) {
  if (new_records_.empty() || new_records_.back().first != space.id) new_records_.emplace_back(space.id, 0);
  return new_records_.back().second;
}

Result<bool> Applier::admit(const Batch& batch) {
  Result<bool> is_new = admit(batch.token);
  for (const Token& token : batch.other_tokens)
    if (is_new && *is_new) is_new = admit(token);
  if (!is_new || *is_new || batch.other_tokens.empty()) return is_new;
  return std::unexpected(Error{ErrorCode::conflict, "one of the flushes of a sum was applied before"});
}

Result<bool> Applier::admit(const Token& token) {
  if (!is_named(token)) return true;
  auto refuse = [&](ErrorCode code, std::string what) {
    return std::unexpected(Error{code, "flush " + std::to_string(token.sequence) + " of fibril " + std::to_string(token.fibril) + ": " + std::move(what)});
  };
  if (const auto known = tables_.get(Database::meta, token_key(token))) {
    if (known->size() != 12) return refuse(ErrorCode::damaged, "its token is malformed");
    if (read_u64(known->substr(4)) != token.hash)
      return refuse(ErrorCode::conflict, "was applied before with other contents; nothing was changed");
    return false;
  }
  const auto epoch = tables_.get(Database::meta, epoch_key(token));
  const std::uint32_t newest = epoch && epoch->size() == 4 ? read_u32(*epoch) : 0;
  if (token.epoch < newest)
    return refuse(ErrorCode::conflict, "the fibril has been restarted since then (epoch " + std::to_string(newest) + ", this is " +
                                           std::to_string(token.epoch) + ")");
  std::string value;
  append_u32(token.epoch, value);
  if (token.epoch > newest) tables_.put(Database::meta, epoch_key(token), value);
  append_u64(token.hash, value);
  tables_.put(Database::meta, token_key(token), value);
  return true;
}

}  // namespace m31::store
