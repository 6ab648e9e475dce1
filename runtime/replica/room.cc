#include "runtime/replica/room.h"

#include <fmt/format.h>

#include "runtime/replication/store_formats.h"

namespace m31::runtime::replication {
namespace {

// A disk of this size or more has reserves of 1 GiB and 256 MiB.
constexpr std::uint64_t large_disk_bytes = std::uint64_t{20} << 30;
constexpr std::uint64_t reserve_of_blocks = 20, reserve_of_records = 80;  // as divisors of the size

std::uint64_t minus(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

bool is_deletion(const store::Change& change) {
  using namespace store;
  const auto frees = []<class T>(const T& held) {
    if constexpr (std::is_same_v<T, Writes>)
      return std::ranges::all_of(held.batches, [](const Batch& batch) {
        return std::ranges::all_of(batch.commands,
                                   [](const Command& command) { return command.deletes || command.only_checks; });
      });
    return is_one_of<T, RetireSessions, RemoveTag, DropBranch, Watch, Sweep, RemoveLabel, RemoveFiles, Unplace,
                     ChangeCopies, DropChunks, AbandonUploads, KeepDeadUploads>;
  };
  return std::visit(frees, static_cast<const Change::variant&>(change));
}

}  // namespace

Room room_of(const Folder::Space& space, std::uint64_t disk_bytes_max, const StateSummary& state,
             std::uint64_t blocks_bytes) {
  const std::uint64_t system = std::min(space.size_bytes, large_disk_bytes),
                      limit = std::min(disk_bytes_max, large_disk_bytes);
  const std::uint64_t within_limit = minus(disk_bytes_max, state.used_bytes + blocks_bytes);
  // Blocks that are over a lowered limit are moved away, and so do not count against the records.
  const std::uint64_t blocks_bytes_max = minus(disk_bytes_max, state.used_bytes + limit / reserve_of_blocks);
  return {
      .free_bytes = std::min(space.free_bytes, within_limit),
      .free_for_blocks_bytes = minus(space.free_bytes, system / reserve_of_blocks),
      .blocks_bytes_max = blocks_bytes_max,
      .is_nearly_full = space.free_bytes + state.reusable_bytes < system / reserve_of_records ||
                        minus(disk_bytes_max, state.used_bytes) + state.reusable_bytes < limit / reserve_of_records};
}

std::optional<store::Error> lack_of_room(const Peers& peers, const Report& own) {
  std::size_t voters = 0;
  std::vector<std::string> full;
  for (const Seat& seat : own.seats) {
    const Report* const report = seat.member == own.member ? &own : peers.answering(seat.member);
    voters += seat.votes;
    if (seat.votes && report && report->is_nearly_full) full.push_back(seat.name);
  }
  if (full.empty() || 2 * (voters - full.size()) > voters) return std::nullopt;
  std::ranges::sort(full);
  return store::Error{
      store::ErrorCode::full,
      fmt::format("the shared store only takes deletes, because there is hardly any room left on {}; delete "
                  "records or files, free space there, or start the agents with a larger --disk",
                  fmt::join(full, ", "))};
}

bool only_deletes(const Write& write) {
  const auto changes = codec::decode<std::vector<store::Change>>(write.changes);
  return changes && std::ranges::all_of(*changes, is_deletion);
}

}  // namespace m31::runtime::replication
