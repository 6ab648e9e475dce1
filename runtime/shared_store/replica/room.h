// How a member divides its disk between records and blocks, and what the store does when records have no room. It is
// pure.
#pragma once

#include "runtime/shared_store/replica/disk/folder.h"
#include "runtime/shared_store/replica/peers.h"

namespace m31::runtime::replication {

struct Room {
  std::uint64_t free_bytes = 0;                                   // for records
  std::uint64_t free_for_blocks_bytes = 0, blocks_bytes_max = 0;  // See BlockShelf::set_limits.
  bool is_nearly_full = false;
  std::uint64_t indexed_bytes_max = 0;  // The index does not make the state larger than this.
  bool wants_compaction = false;        // The state's free pages are worth returning, and its copy would fit.
};

// Blocks and shards share their room, and leave a reserve, so that the state can still grow when they cannot.
Room room_of(const DiskSpace& space, std::uint64_t disk_bytes_max, const StateSummary& state,
             std::uint64_t blocks_bytes, std::uint64_t shards_bytes);

// How much the voters can still take, as the leader sees it.
class Headroom {
 public:
  Headroom() = default;
  Headroom(const Peers& peers, const Report& own, std::uint64_t reusable_bytes);

  // Returns the refusal of a write of this size if the voters that have room for it are no quorum. `pending_bytes` are
  // those of the writes that were admitted and are not applied yet.
  std::optional<store::Error> refusal(std::uint64_t size_bytes, std::uint64_t pending_bytes) const;

 private:
  struct Voter {
    std::string name;
    bool is_nearly_full = false;
    std::uint64_t room_bytes = 0;
  };
  std::vector<Voter> working_;
  std::size_t quorum_ = 0;
};

// Returns whether a replica has to stop because of its limit. That is only so if the store goes on growing without it.
// Otherwise the store refuses writes, and the replica is needed for reads and deletes.
bool must_stop_growing(const Peers& peers, const MemberId& own, const StateSummary& state,
                       std::uint64_t disk_bytes_max);

// Returns the size of the file that a replica deletes when its disk is full.
std::uint64_t ballast_bytes(const DiskSpace& space, std::uint64_t disk_bytes_max);

}  // namespace m31::runtime::replication
