// BlockMover: the leader's care of blocks. Whenever the files or the disks have changed, it has the next changes of
// copies planned (runtime/shared_store/placement/block_plan.h), and writes them. It lives for one term.
#pragma once

#include <map>

#include "runtime/shared_store/replica/host/loopback.h"

namespace m31::runtime::replication {

class BlockMover {
 public:
  BlockMover(Host& host, Loopback& loopback) : host_(host), line_(loopback) {}

  void tick(std::uint64_t files_index, const Disks& disks);
  BlockTally tally(const Disks& disks) const;  // It is only known if the last plan has counted with these disks.
  // Returns whether the blocks can do without a disk that is leaving, or an error if they never will.
  store::Result<bool> has_drained(const KnownDisk& disk, std::uint64_t files_index);

 private:
  void take(BlockPlan plan);

  Host& host_;
  Loopback::Line line_;
  BlockPlan plan_;
  std::string planned_for_;  // what the last plan depended on
  std::string tallied_for_;  // the states of the disks that `plan_` has counted with
  std::uint64_t planned_index_ = 0;
  std::map<store::DiskId, std::uint64_t> asked_at_index_;
  std::uint64_t due_ns_ = 0, rests_until_ns_ = 0;
  std::uint64_t copying_since_ns_ = 0, copied_bytes_ = 0;
};

}  // namespace m31::runtime::replication
