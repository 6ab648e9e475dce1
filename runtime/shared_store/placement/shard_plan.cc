#include "runtime/shared_store/placement/shard_plan.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "runtime/shared_store/placement/shard_dealer.h"

namespace m31::runtime::replication {
namespace {

using CopyHealth = CopyReport::Health;
using Concern = ShardConcern::Kind;

enum class Standing : std::uint8_t {
  arriving,
  given_up,  // It was arriving, and is not going to.
  sound,
  unheard,   // It is probably sound.
  retiring,  // It can be read and copied, but has to be replaced.
  overdue,   // It is unheard, and has to be replaced.
  damaged,
  missing,
  lost,
};

class ShardPlanner {
 public:
  ShardPlanner(const ShardView& view, ShardDealer& dealer, ShardId shard, const ShardRow& row, std::size_t wanted)
      : view_(view), dealer_(dealer), shard_(shard), row_(row), wanted_(wanted), copies_(row.copies) {}

  void judge_copies(std::uint64_t grace_ns, bool are_queues_long) {
    for (ShardCopy& copy : copies_) {
      standings_.push_back(copy.is_held ? judge_held(copy, grace_ns, are_queues_long) : judge_arriving(copy));
      copy.is_held |= standings_.back() == Standing::sound;
    }
    drop_all(Standing::given_up);
  }

  void repair() {
    const std::uint64_t size_bytes = size_of_shard(view_, shard_, row_);
    if (count(Standing::sound) + count(Standing::retiring) > 0) drop_all(Standing::missing);
    while (has_source() && count(Standing::sound) + count(Standing::unheard) + count(Standing::arriving) < wanted_) {
      const KnownDisk* const disk = dealer_.choose(shard_, copies_, size_bytes);
      if (!disk) return give_up_replacing();
      add(*disk, size_bytes);
    }
    if (count(Standing::sound) >= wanted_) drop_surplus();
  }

  // Returns whether it has begun a move.
  bool balance() {
    if (count(Standing::sound) != wanted_ || copies_ != row_.copies || copies_.size() != wanted_) return false;
    const std::uint64_t size_bytes = size_of_shard(view_, shard_, row_);
    const KnownDisk* const disk = dealer_.choose_better(shard_, copies_, size_bytes);
    if (disk) add(*disk, size_bytes);
    return disk != nullptr;
  }

  void finish(ShardPlan& plan) const {
    ShardUpdate update{shard_, row_.revision, trimmable_stamp()};
    if (copies_ != row_.copies) update.copies = copies_;
    if (update.copies || update.trims_to > row_.trimmed.stamp) plan.updates.push_back(std::move(update));
    if (const auto kind = concern()) plan.concerns.push_back({shard_, *kind});
  }

 private:
  std::size_t count(Standing standing) const { return std::ranges::count(standings_, standing); }
  bool has_source() const { return row_.trimmed.stamp == 0 || count(Standing::sound) + count(Standing::retiring) > 0; }
  std::size_t possible_holders() const { return std::ranges::count_if(view_.disks.all, ShardDealer::may_hold); }

  Standing judge_arriving(const ShardCopy& copy) const {
    const KnownDisk* const disk = view_.disks.find(copy.holder.disk);
    if (view_.is_lost(copy) || (disk && (!disk->answers || !ShardDealer::may_hold(*disk)))) return Standing::given_up;
    const Sighting* const seen = view_.sighting_of(shard_, copy);
    if (!seen || seen->report.health == CopyHealth::absent) return Standing::arriving;
    return seen->report.health == CopyHealth::sound && view_.usable(shard_, row_, copy) ? Standing::sound
                                                                                        : Standing::given_up;
  }

  Standing judge_held(const ShardCopy& copy, std::uint64_t grace_ns, bool are_queues_long) {
    if (view_.is_lost(copy)) return Standing::lost;
    const KnownDisk* const disk = view_.answering_disk(copy);
    const Sighting* const seen = disk ? view_.sighting_of(shard_, copy) : nullptr;
    if (!seen) {
      const KnownDisk* const silent = disk ? nullptr : view_.disks.find(copy.holder.disk);
      return !disk && (are_queues_long || (silent && silent->is_leaving)) ? Standing::overdue : Standing::unheard;
    }
    if (seen->report.health == CopyHealth::absent) return Standing::missing;
    if (!view_.usable(shard_, row_, copy) || seen->report.health == CopyHealth::damaged || is_outvoted(seen->report))
      return Standing::damaged;
    const bool is_stuck = seen->stalled_ns >= (are_queues_long ? std::min(grace_ns, stalled_after_ns) : grace_ns);
    return disk->is_leaving || is_stuck || seen->report.health == CopyHealth::full ? Standing::retiring
                                                                                   : Standing::sound;
  }

  bool is_outvoted(const CopyReport& own) {
    std::map<std::uint64_t, std::size_t> others;  // by digest
    for (const ShardCopy& copy : row_.copies)
      if (const Sighting* const seen = view_.usable(shard_, row_, copy))
        if (seen->report.synced == own.synced && seen->report.digest != own.digest) ++others[seen->report.digest];
    differs_ |= !others.empty();
    return std::ranges::any_of(others, [&](const auto& each) { return 2 * each.second > row_.copies.size(); });
  }

  void add(const KnownDisk& disk, std::uint64_t size_bytes) {
    copies_.push_back({disk.holder});
    standings_.push_back(Standing::arriving);
    dealer_.add(shard_, disk.holder.disk, size_bytes);
  }

  void drop(std::ptrdiff_t at) {
    dealer_.remove(shard_, copies_[at].holder.disk);
    copies_.erase(copies_.begin() + at);
    standings_.erase(standings_.begin() + at);
  }

  void drop_all(Standing standing) {
    for (std::ptrdiff_t at = std::ssize(copies_) - 1; at >= 0; --at)
      if (standings_[at] == standing) drop(at);
  }

  void drop_surplus() {
    for (const Standing each :
         {Standing::unheard, Standing::retiring, Standing::overdue, Standing::damaged, Standing::lost})
      drop_all(each);
    while (count(Standing::sound) > wanted_) {
      const auto load = [&](const ShardCopy& copy) { return copy.is_held ? dealer_.load_of(shard_, copy) : -1; };
      drop(std::ranges::max_element(copies_, {}, load) - copies_.begin());
    }
  }

  // No other disk can take a copy. A damaged one makes room for its own replacement. One whose member is gone is only
  // given up if all remaining members have a copy, and not merely because they are full.
  void give_up_replacing() {
    if (count(Standing::sound) == 0 || count(Standing::arriving) > 0) return;
    drop_all(Standing::damaged);
    const auto remains = [&](const ShardCopy& copy) {
      const KnownDisk* const disk = view_.disks.find(copy.holder.disk);
      return disk && ShardDealer::may_hold(*disk);
    };
    if (!view_.disks.is_complete || std::cmp_less(std::ranges::count_if(copies_, remains), possible_holders())) return;
    for (std::ptrdiff_t at = std::ssize(copies_) - 1; at >= 0; --at)
      if (!remains(copies_[at])) drop(at);
  }

  // A copy that is arriving counts too, because it is going to need the rows after those of its source.
  std::uint64_t trimmable_stamp() const {
    const std::size_t needed = view_.disks.is_complete ? std::min(wanted_, possible_holders()) : wanted_;
    const std::size_t keeping =
        count(Standing::sound) + count(Standing::unheard) + count(Standing::retiring) + count(Standing::overdue);
    if (keeping < std::max<std::size_t>(needed, 1)) return 0;
    std::uint64_t stamp = row_.last.stamp;
    for (const ShardCopy& copy : copies_) {
      const Sighting* const seen = view_.sighting_of(shard_, copy);
      stamp = std::min(stamp, seen ? seen->report.synced.stamp : 0);
    }
    return stamp;
  }

  std::optional<Concern> concern() const {
    const auto is_usable = [&](const ShardCopy& copy) { return view_.usable(shard_, row_, copy) != nullptr; };
    const auto is_silent = [&](const ShardCopy& copy) { return !view_.answering_disk(copy) && !view_.is_lost(copy); };
    const auto is_awaited = [&](const ShardCopy& copy) {
      return view_.answering_disk(copy) && !view_.sighting_of(shard_, copy);
    };
    if (count(Standing::arriving) > 0 || std::ranges::any_of(copies_, is_awaited)) return Concern::arriving;
    if (row_.trimmed.stamp != 0 && std::ranges::none_of(copies_, is_usable)) return Concern::unavailable;
    if (std::ranges::any_of(copies_, is_silent)) return Concern::waiting;
    if (differs_ && count(Standing::damaged) == 0 && copies_ == row_.copies) return Concern::differing;
    if (count(Standing::sound) >= wanted_) return std::nullopt;
    if (copies_ != row_.copies) return Concern::arriving;
    if (count(Standing::sound) == 0 && count(Standing::damaged) > 0) return Concern::differing;
    return count(Standing::sound) < possible_holders() ? Concern::without_room : Concern::without_members;
  }

  const ShardView& view_;
  ShardDealer& dealer_;
  const ShardId shard_;
  const ShardRow& row_;
  const std::size_t wanted_;
  std::vector<ShardCopy> copies_;
  std::vector<Standing> standings_;  // There is one for each copy.
  bool differs_ = false;
};

}  // namespace

ShardPlan plan_shards(const ShardView& view, std::uint64_t grace_ns, bool are_queues_long) {
  ShardPlan plan;
  ShardDealer dealer(view);
  std::vector<ShardPlanner> planners;
  bool is_any_arriving = false;
  view.map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace& space) {
    if (row.is_recovering()) return plan.concerns.push_back({shard, Concern::unavailable});
    ShardPlanner& planner = planners.emplace_back(view, dealer, shard, row, copies_wanted_by(*space.known));
    planner.judge_copies(grace_ns, are_queues_long);
    planner.repair();
    is_any_arriving |= !std::ranges::all_of(row.copies, &ShardCopy::is_held);
  });
  // The dealer counts both ends of a move until it is done, so only one begins at a time, after all repairs.
  if (!is_any_arriving && view.disks.is_complete && !are_queues_long)
    std::ignore = std::ranges::any_of(planners, &ShardPlanner::balance);
  for (const ShardPlanner& planner : planners) planner.finish(plan);
  return plan;
}

}  // namespace m31::runtime::replication
