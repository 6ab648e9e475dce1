#include "runtime/shared_store/placement/shard_room.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "runtime/shared_store/placement/shard_dealer.h"

namespace m31::runtime::replication {
namespace {

// Small records take about ten times as much room in a shard as in its queue, so the backlog shrinks with the room.
constexpr std::uint64_t least_backlog_bytes = 256 << 10, greatest_backlog_bytes = 64 << 20, room_per_backlog_byte = 16;
// Small writes wait later, so that they are not stuck behind somebody's bulk load.
constexpr std::uint64_t small_spread_write_bytes = 64 << 10, patience_with_small_writes = 4;
constexpr std::uint64_t shard_room_per_byte = 2;

store::Error lack_of_room(const SpreadSpace& space, const std::string& why) {
  return store::in_space(*space.known, store::ErrorCode::full, "it only takes deletes, because " + why);
}

}  // namespace

ShardRoom::ShardRoom(const ShardView& view, std::uint64_t root_room_bytes) : view_(view) {
  std::uint64_t least_room_bytes = root_room_bytes;
  view.map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
    queued_bytes_ += row.queued_bytes();
    std::uint64_t slowest_bytes = row.last.bytes;
    for (const ShardCopy& copy : row.copies) {
      const Sighting* const seen = view.usable(shard, row, copy);
      const KnownDisk* const disk = view.answering_disk(copy);
      if (!seen && disk && !copy.is_held && row.trimmed.stamp == 0) slowest_bytes = 0;  // It is being created.
      if (!seen || seen->report.health == CopyReport::Health::full || seen->stalled_ns >= stalled_after_ns) continue;
      slowest_bytes = std::min(slowest_bytes, seen->report.synced.bytes);
      least_room_bytes = std::min(least_room_bytes, disk->report.room_bytes() + seen->report.reusable_bytes);
    }
    backlog_bytes_ += row.last.bytes - slowest_bytes;
  });
  root_bytes_ = root_room_bytes + queued_bytes_;
  backlog_bytes_max_ =
      std::clamp(least_room_bytes / room_per_backlog_byte, least_backlog_bytes, greatest_backlog_bytes);
}

bool ShardRoom::must_wait(std::uint64_t size_bytes, std::uint64_t pending_bytes) const {
  const std::uint64_t factor = size_bytes <= small_spread_write_bytes ? patience_with_small_writes : 1;
  return backlog_bytes_ + pending_bytes > factor * backlog_bytes_max_;
}

// The rest of the root's room is left to the other spaces and to the sessions.
std::optional<store::Error> ShardRoom::refusal_for_queues(const SpreadSpace& space) const {
  std::uint64_t own_bytes = 0;
  std::set<std::string> silent;
  bool is_stuck = false;
  for (ShardId shard{space.known->space.id}; shard.number < space.shards.size(); ++shard.number) {
    const ShardRow& row = space.shards[shard.number];
    own_bytes += row.queued_bytes();
    std::size_t working = 0;
    for (const ShardCopy& copy : row.copies) {
      const Sighting* const seen = view_.usable(shard, row, copy);
      working += seen && seen->stalled_ns < stalled_after_ns;
      if (!view_.answering_disk(copy)) silent.insert(copy.holder.name);
    }
    const auto possible = static_cast<std::size_t>(std::ranges::count_if(view_.disks.all, ShardDealer::may_hold));
    is_stuck |= working < std::max(row.copies.size(), std::min<std::size_t>(copies_wanted_by(*space.known), possible));
  }
  if (!is_stuck || queued_bytes_ <= root_bytes_ / 2 || own_bytes < least_backlog_bytes) return std::nullopt;
  if (silent.empty())
    return lack_of_room(space,
                        "its writes have too few copies, and no member has room for more; add a member, or start the "
                        "agents with a larger --disk");
  return lack_of_room(space, fmt::format("there is no room to keep more of its writes for {}; start the agents there, "
                                         "run `m31d remove` for those that are gone, or add a member",
                                         fmt::join(silent, ", ")));
}

std::optional<store::Error> ShardRoom::refusal(const SpreadSpace& space, std::uint64_t size_bytes) const {
  struct Share {
    std::uint64_t copies = 0, backlog_bytes = 0, least_reusable_bytes = UINT64_MAX;
  };
  std::map<const KnownDisk*, Share> shares;
  for (ShardId shard{space.known->space.id}; shard.number < space.shards.size(); ++shard.number) {
    const ShardRow& row = space.shards[shard.number];
    for (const ShardCopy& copy : row.copies) {
      const Sighting* const seen = view_.usable(shard, row, copy);
      if (!seen) continue;
      Share& share = shares[view_.answering_disk(copy)];
      ++share.copies;
      share.backlog_bytes += row.last.bytes - std::min(row.last.bytes, seen->report.synced.bytes);
      share.least_reusable_bytes = std::min(share.least_reusable_bytes, seen->report.reusable_bytes);
    }
  }
  std::set<std::string> full;
  for (const auto& [disk, share] : shares) {
    const std::uint64_t written_bytes = size_bytes * share.copies / space.shards.size() + share.backlog_bytes;
    const std::uint64_t needed_bytes = std::max(shard_room_per_byte * written_bytes, small_spread_write_bytes);
    // Every commit leaves a few free pages, which are no room for new records.
    const std::uint64_t spare_bytes =
        share.least_reusable_bytes - std::min(share.least_reusable_bytes, small_spread_write_bytes);
    if (!disk->is_leaving && disk->report.room_bytes() + share.copies * spare_bytes < needed_bytes)
      full.insert(disk->holder.name);
  }
  if (full.empty()) return refusal_for_queues(space);
  return lack_of_room(space, fmt::format("there is too little room left on {}; delete records or files, add a member, "
                                         "or start the agents with a larger --disk",
                                         fmt::join(full, ", ")));
}

}  // namespace m31::runtime::replication
