// BlockScrubber: reads the blocks on the shelf, one at a time, so that damage is found while there is another copy.
// Each block has its moment in a cycle of 30 days. A check reads all of them now.
#pragma once

#include <set>

#include "runtime/shared_store/replica/block_keeper.h"

namespace m31::runtime::replication {

class BlockScrubber {
 public:
  BlockScrubber(Host& host, const Tuning& tuning, BlockShelf& shelf, BlockKeeper& keeper)
      : host_(host), tuning_(tuning), shelf_(shelf), keeper_(keeper), scrubbed_ns_(shelf.folder().scrubbed_ns()) {}

  void tick();
  CheckProgress check(std::uint64_t id);  // See CheckBlocks.

 private:
  void read_next();

  Host& host_;
  const Tuning& tuning_;
  BlockShelf& shelf_;
  BlockKeeper& keeper_;
  std::set<store::BlockId> due_;
  bool is_reading_ = false;
  std::uint64_t scrubbed_ns_, noted_ns_ = 0;  // The first includes the blocks that are due.
  std::set<std::uint64_t> checks_;
  CheckProgress progress_;
  std::uint64_t awaited_comparison_ = 0;
};

}  // namespace m31::runtime::replication
