// Decides which disks get the blocks of a backup. It is pure, so a restore knows that everything fits before it
// replaces anything.
#pragma once

#include "runtime/shared_store/placement/placement.h"

namespace m31::runtime::replication {

struct RestoredBlock {
  const store::FileRecord* file = nullptr;
  const Rule* rule = nullptr;
  store::BlockId id;
  std::uint32_t chunks = 0;
  std::uint64_t size_bytes = 0;
  bool is_in_backup = false;  // Otherwise, the backup only has its row.
  std::vector<const KnownDisk*> having, targets;
};

// Sets the targets of the blocks that are in the backup. All other blocks on the disks count as room, because they may
// be deleted. It fails if a block would have no copy, and otherwise returns how many lack room for some of theirs.
store::Result<std::size_t> plan_restore(std::span<RestoredBlock> blocks, const Disks& disks);

}  // namespace m31::runtime::replication
