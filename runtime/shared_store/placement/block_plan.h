// Repair and rebalancing: the rows of the blocks and the members' disks go in, and the next changes of copies come out.
// A copy is first ordered, then fetched by its holder, and only then is another one dropped. No state is kept but the
// rows, so any leader can go on where another has stopped.
#pragma once

#include "runtime/shared_store/placement/placement.h"
#include "store/entry.h"

namespace m31::runtime::replication {

inline constexpr std::size_t unreadable_files_named_max = 1000;

struct BlockPlan {
  std::vector<store::Change> changes;
  BlockTally tally;
  std::uint64_t rows = 0;  // that were read
  // These are disks of members that are leaving. The first are not needed any more, and the second have a block that
  // has no other place.
  std::vector<store::DiskId> drained, stuck;
  std::vector<std::string> unreadable_files;
  auto fields() { return std::tie(changes, tally, rows, drained, stuck, unreadable_files); }
};

BlockPlan plan_blocks(store::Tables& tables, const Disks& disks, std::uint64_t seed);

}  // namespace m31::runtime::replication
