// How a member divides its disk between records and blocks, and what the store does when records have no room. It is
// pure.
#pragma once

#include "runtime/replica/disk/folder.h"
#include "runtime/replica/peers.h"

namespace m31::runtime::replication {

struct Room {
  std::uint64_t free_bytes = 0;                                   // for records
  std::uint64_t free_for_blocks_bytes = 0, blocks_bytes_max = 0;  // See BlockShelf::set_limits.
  bool is_nearly_full = false;
};

// Blocks leave a reserve, so that records can still be written when no more files can.
Room room_of(const Folder::Space& space, std::uint64_t disk_bytes_max, const StateSummary& state,
             std::uint64_t blocks_bytes);

// Returns the refusal of writes if so many voters are nearly full that the others are no quorum.
std::optional<store::Error> lack_of_room(const Peers& peers, const Report& own);
// Such a write is taken even then.
bool only_deletes(const Write& write);

}  // namespace m31::runtime::replication
