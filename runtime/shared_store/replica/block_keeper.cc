#include "runtime/shared_store/replica/block_keeper.h"

namespace m31::runtime::replication {
namespace {

using store::BlockId;
using store::CopyState;
using Health = BlockShelf::Health;

constexpr std::size_t acquired_at_once_max = 2, asked_about_max = 1 << 16, reported_at_once_max = 4096;
// A comparison costs the leader in proportion to the blocks, so a member with many rests longer between two.
constexpr std::uint64_t rest_ns = 100 * millisecond_ns, rest_per_block_ns = 100'000;
constexpr std::uint64_t compare_after_failure_ns = 2 * second_ns, compare_every_ns = 3600 * second_ns;

}  // namespace

// A stray has no row, so the end of its upload does not change this disk's stamp.
void BlockKeeper::expect_strays() {
  disk_stamp_.reset();
  compare_within(tuning_.expire_every_ns);
}

// A restore waits until its blocks have been offered to their rows.
void BlockKeeper::expect_block_of(GenerationId generation) {
  expect_strays();
  if (generation != generation_) compare_within(0);
}

std::uint64_t BlockKeeper::compare_now() {
  due_ns_ = rests_until_ns_ = 0;
  return begun_comparisons_ + 1;
}

void BlockKeeper::tick(const Report* leader) {
  if (shelf_.take_damage()) due_ns_ = 0;
  if (!leader) return;
  acquire_some();
  report();
  if (line_.is_busy() || host_.now_ns() < rests_until_ns_) return;
  const bool is_due = host_.now_ns() >= due_ns_ || leader->generation.id != generation_;
  if (leader->files_index == 0 && shelf_.all().empty()) {
    ended_comparisons_ = ++begun_comparisons_;
  } else if (is_due || leader->files_index != files_index_) {
    files_index_ = leader->files_index;
    if (is_due) disk_stamp_.reset();
    if (is_due) due_ns_ = host_.now_ns() + compare_every_ns;
    ++begun_comparisons_;
    ask_for_page({});
  }
}

void BlockKeeper::ask_for_page(const BlockId& first) {
  const bool is_first = first == BlockId{};
  line_.read(queries::CopiesOn{shelf_.folder().id(), is_first ? disk_stamp_ : std::nullopt, first},
             [this, first, is_first](const store::Result<Holdings>& holdings) {
               if (!holdings) return compare_within(compare_after_failure_ns);
               if (std::exchange(generation_, line_.generation()) != line_.generation()) {
                 has_compared_ = false;
                 wanted_.clear();
                 unreported_.clear();
                 former_since_ns_.clear();
                 shelf_.folder().note_current(shelf_.lineage_in(generation_));
                 return compare_within(0);
               }
               if (is_first && std::exchange(disk_stamp_, holdings->stamp) == holdings->stamp) return;
               compare_page(first, *holdings);
             });
}

// Returns false if the copy has to be acquired.
bool BlockKeeper::is_in_order(const HeldCopy& held) {
  shelf_.move(held.block, shelf_.lineage_in(generation_));
  if (held.copy.state != CopyState::held) return false;
  const BlockShelf::Shelved* const shelved = shelf_.find(held.block);
  if (!shelved || shelved->health == Health::damaged)
    unreported_[held.block] = {held.block, held.copy.disk, held.copy.stamp, CopyState::damaged};
  return true;
}

void BlockKeeper::compare_page(const BlockId& first, const Holdings& holdings) {
  wanted_.erase(wanted_.lower_bound(first), holdings.next ? wanted_.lower_bound(*holdings.next) : wanted_.end());
  std::vector<BlockId> asked;
  for (const HeldCopy& held : holdings.copies)
    if (!is_in_order(held)) asked.push_back(held.block);
  std::optional<BlockId> next = holdings.next;
  for (auto at = shelf_.all().lower_bound(first); at != shelf_.all().end() && (!next || at->first < *next); ++at) {
    if (std::ranges::binary_search(holdings.copies, at->first, {}, &HeldCopy::block)) continue;
    if (asked.size() < asked_about_max)
      asked.push_back(at->first);
    else
      next = at->first;
  }
  if (asked.empty()) return end_page(next);
  line_.read(queries::FactsOf{asked},
             [this, asked, next, version = shelf_.version()](store::Result<std::vector<BlockFacts>> all) {
               if (!all || all->size() != asked.size() || line_.generation() != generation_)
                 return compare_within(compare_after_failure_ns);
               for (std::size_t i = 0; i < asked.size(); ++i) act_on(asked[i], std::move((*all)[i]), version);
               end_page(next);
             });
}

void BlockKeeper::end_page(const std::optional<BlockId>& next) {
  acquire_some();
  if (next) return ask_for_page(*next);
  ended_comparisons_ = begun_comparisons_;
  has_compared_ = true;
  rests_until_ns_ = host_.now_ns() + rest_ns + shelf_.all().size() * rest_per_block_ns;
  report();
}

void BlockKeeper::act_on(const BlockId& block, BlockFacts facts, std::uint64_t shelf_version) {
  const store::BlockRow row = facts.row.value_or(store::BlockRow{});
  const auto copy = std::ranges::find(row.copies, shelf_.folder().id(), &store::BlockCopy::disk);
  if (copy == row.copies.end()) {
    if (const BlockShelf::Shelved* const shelved = shelf_.find(block)) deal_with_stray(*shelved, facts, shelf_version);
  } else if (copy->state != CopyState::held && !acquiring_.contains(block)) {
    // The last source is tried first, and those that repair the blocks of one member should not all turn to the same.
    if (facts.sources.size() > 1) std::swap(facts.sources[host_.random() % facts.sources.size()], facts.sources.back());
    wanted_[block] = {
        *copy, {block, shelf_.lineage_in(generation_), row.size_bytes}, std::move(facts.sources), facts.is_in_state};
  }
}

// A store that was restored or recovered may have lost the rows of the copies that were made last, or may be replaced
// by a better backup. So a block of a former lineage is offered to its row, and kept for a while if there is none.
void BlockKeeper::deal_with_stray(const BlockShelf::Shelved& shelved, const BlockFacts& facts,
                                  std::uint64_t shelf_version) {
  const BlockFile file = shelved.file;
  if (facts.is_open) return expect_strays();
  if (file.lineage != shelf_.lineage_in(generation_)) {
    if (facts.row && facts.row->size_bytes == file.size_bytes) {
      unreported_[file.id] = {file.id, shelf_.folder().id(), 0, CopyState::damaged};
      return;
    }
    const auto [since, is_new] = former_since_ns_.try_emplace(file.lineage);
    if (is_new) since->second = shelf_.folder().former_since_ns(file.lineage, host_.wall_ns());
    const std::uint64_t expires_ns = since->second + tuning_.former_blocks_kept_ns;
    if (host_.wall_ns() < expires_ns) return compare_within(expires_ns - host_.wall_ns());
  }
  shelf_.remove(file.id, shelf_version);
  if (shelf_.find(file.id)) compare_within(compare_after_failure_ns);
}

void BlockKeeper::acquire_some() {
  while (acquiring_.size() < acquired_at_once_max && !wanted_.empty()) {
    const Wanted wanted = std::move(wanted_.extract(wanted_.begin()).mapped());
    acquiring_.insert(wanted.file.id);
    acquire(wanted);
  }
}

// A copy that is on the shelf already only has to be checked.
void BlockKeeper::acquire(const Wanted& wanted) {
  const BlockShelf::Shelved* const shelved = shelf_.find(wanted.file.id);
  const auto ended = [this, wanted](const store::Result<void>& result) { end_acquiring(wanted, result); };
  if (shelved && shelved->health == Health::sound) return ended({});
  if (shelved && shelved->health == Health::unchecked)
    return shelf_.verify(wanted.file.id, [this, ended](bool is_sound) {
      ended(is_sound ? store::Result<void>() : std::unexpected(store::Error{store::ErrorCode::damaged}));
      acquire_some();
    });
  if (wanted.sources.empty() && !wanted.is_in_state)
    return ended(std::unexpected(store::Error{store::ErrorCode::unavailable}));
  pulls_.pull(wanted.file, wanted.is_in_state ? std::vector<Holder>() : wanted.sources,
              [this, ended](const store::Result<void>& result) {
                ended(result);
                if (result) acquire_some();
              });
}

// An order that this disk cannot carry out is given back, so that the leader chooses another one.
void BlockKeeper::end_acquiring(const Wanted& wanted, const store::Result<void>& result) {
  const BlockId& block = wanted.file.id;
  acquiring_.erase(block);
  const bool is_of_disk =
      !result && (result.error().code == store::ErrorCode::full || result.error().code == store::ErrorCode::io);
  if (result || (is_of_disk && wanted.copy.state == CopyState::arriving))
    unreported_[block] = {block, wanted.copy.disk, wanted.copy.stamp, result ? CopyState::held : CopyState::none};
  else
    compare_within(compare_after_failure_ns);
}

void BlockKeeper::report() {
  if (reporting_.is_busy()) return;
  if (unreported_.empty()) {
    reported_comparisons_ = ended_comparisons_;
    if (has_compared_) compared_generation_ = generation_;
    return;
  }
  store::ChangeCopies reported;
  while (!unreported_.empty() && reported.changes.size() < reported_at_once_max)
    reported.changes.push_back(unreported_.extract(unreported_.begin()).mapped());
  reporting_.write({reported}, [this, reported, generation = generation_](bool was_applied) {
    if (!was_applied || reporting_.generation() != generation) {
      ended_comparisons_ = reported_comparisons_;
      has_compared_ = false;
      return compare_within(0);
    }
    for (const store::CopyChange& change : reported.changes)
      if (change.stamp == 0) shelf_.move(change.block, shelf_.lineage_in(generation));
  });
}

}  // namespace m31::runtime::replication
