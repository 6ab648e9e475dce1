#include "runtime/shared_store/replica/room.h"

#include <fmt/format.h>

#include "runtime/base/concurrency/progress_text.h"

namespace m31::runtime::replication {
namespace {

// A disk of this size or more has reserves of 1 GiB and 256 MiB.
constexpr std::uint64_t large_disk_bytes = std::uint64_t{20} << 30;
constexpr std::uint64_t reserve_of_blocks = 20, reserve_of_records = 80;  // as divisors of the size
// The ballast is smaller than the reserve of records, so that deleting it does not let ordinary writes in again.
constexpr std::uint64_t ballast_bytes_max = 16 << 20, ballast_of_disk = 100, ballast_of_limit = 8;
// A write takes room in the log and in the state. A small one fits into the reserve.
constexpr std::uint64_t room_per_byte = 2, small_write_bytes = 64 << 10;
// The index is optional, so it leaves this part of the room to writes.
constexpr std::uint64_t reserve_from_index = 4;
constexpr std::uint64_t compacted_bytes_min = 1 << 20;

std::uint64_t minus(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }
// The pages of what was deleted stay in the state's file until it is compacted, but records use them again.
std::uint64_t live_bytes(const StateSummary& state) { return minus(state.used_bytes, state.reusable_bytes); }

// Compaction copies all live pages, so at least as many must be free. They must also add a quarter to the free room.
bool is_worth_compacting(const StateSummary& state, std::uint64_t free_bytes) {
  return state.reusable_bytes >= std::max({compacted_bytes_min, live_bytes(state), free_bytes / 4});
}

}  // namespace

Room room_of(const DiskSpace& space, std::uint64_t disk_bytes_max, const StateSummary& state,
             std::uint64_t blocks_bytes, std::uint64_t shards_bytes) {
  const std::uint64_t system = std::min(space.size_bytes, large_disk_bytes),
                      limit = std::min(disk_bytes_max, large_disk_bytes);
  const std::uint64_t within_limit = minus(disk_bytes_max, state.used_bytes + blocks_bytes + shards_bytes);
  // Blocks that are over a lowered limit are moved away, and so do not count against the records.
  const std::uint64_t blocks_bytes_max =
      minus(disk_bytes_max, state.used_bytes + shards_bytes + limit / reserve_of_blocks);
  const std::uint64_t free_bytes = std::min(space.free_bytes, within_limit);
  const std::uint64_t state_bytes_max =
      std::min(state.used_bytes + space.free_bytes, minus(disk_bytes_max, blocks_bytes + shards_bytes));
  // On a full disk the copy may use part of the reserve, because only compaction returns the room of deleted records.
  const bool has_room_for_copy =
      space.free_bytes > live_bytes(state) + std::min(system / reserve_of_records, space.free_bytes / 2);
  return {.free_bytes = free_bytes,
          .free_for_blocks_bytes = minus(space.free_bytes, system / reserve_of_blocks),
          .blocks_bytes_max = blocks_bytes_max,
          .is_nearly_full =
              space.free_bytes + std::min(space.free_bytes, state.reusable_bytes) < system / reserve_of_records ||
              minus(disk_bytes_max, live_bytes(state)) < limit / reserve_of_records,
          .indexed_bytes_max = state_bytes_max - std::min(state_bytes_max, large_disk_bytes) / reserve_from_index,
          .wants_compaction = has_room_for_copy && is_worth_compacting(state, free_bytes)};
}

Headroom::Headroom(const Peers& peers, const Report& own, std::uint64_t reusable_bytes)
    : quorum_(std::ranges::count_if(own.seats, &Seat::votes) / 2 + 1) {
  for (const Seat& seat : own.seats) {
    const Report* const report = seat.member == own.member ? &own : peers.answering(seat.member);
    if (!seat.votes || !report || !report->failure.empty()) continue;
    // Its sender is going to have as many live pages as the leader, even if only one of their files was compacted.
    const std::uint64_t room_bytes = minus(report->free_bytes + report->used_bytes + reusable_bytes, own.used_bytes);
    working_.push_back({seat.name, report->is_nearly_full || (report->free_bytes > 0 && room_bytes == 0), room_bytes});
  }
}

std::optional<store::Error> Headroom::refusal(std::uint64_t size_bytes, std::uint64_t pending_bytes) const {
  const std::uint64_t needed_bytes = size_bytes <= small_write_bytes ? 0 : room_per_byte * size_bytes + pending_bytes;
  std::vector<std::string_view> full;
  std::size_t nearly_full = 0;
  for (const Voter& voter : working_) {
    nearly_full += voter.is_nearly_full;
    if (voter.is_nearly_full || voter.room_bytes < needed_bytes) full.push_back(voter.name);
  }
  if (full.empty() || working_.size() - full.size() >= quorum_) return std::nullopt;
  std::ranges::sort(full);
  const std::string what = nearly_full == full.size()
                               ? "the shared store only takes deletes, because there is hardly any room left"
                               : "the shared store cannot take a write of " + size_text(size_bytes) +
                                     ", because there is too little room left";
  return store::Error{
      store::ErrorCode::full,
      fmt::format("{} on {}; delete records or files, free space there, or start the agents with a larger --disk", what,
                  fmt::join(full, ", "))};
}

bool must_stop_growing(const Peers& peers, const MemberId& own, const StateSummary& state,
                       std::uint64_t disk_bytes_max) {
  if (disk_bytes_max == 0 || live_bytes(state) <= disk_bytes_max) return false;
  std::size_t voters = 0, larger = 0;
  for (const Seat& seat : state.applied.seats) {
    voters += seat.votes;
    const Report* const report = seat.member == own ? nullptr : peers.answering(seat.member);
    // One that is beyond its own limit does not show that the store can be larger.
    if (!report || report->generation.id != state.applied.generation.id || report->free_bytes == 0) continue;
    // Catching up with that one would take the whole limit once more.
    if (minus(report->used_bytes, state.used_bytes) > disk_bytes_max) return true;
    larger += seat.votes && report->failure.empty() && report->used_bytes > disk_bytes_max && !report->is_nearly_full;
  }
  return 2 * larger > voters;
}

std::uint64_t ballast_bytes(const DiskSpace& space, std::uint64_t disk_bytes_max) {
  return std::min({ballast_bytes_max, space.size_bytes / ballast_of_disk, disk_bytes_max / ballast_of_limit});
}

}  // namespace m31::runtime::replication
