// BlockKeeper: makes this member's shelf agree with the rows. It fetches the copies that were ordered, reports and
// replaces those that are damaged, and deletes those that no row names.
//
// A block is only deleted if a linearizable read shows no copy on this disk and no open upload, and it has not been
// written since that read began. Every copy that counts is ordered, or has its upload opened, before it is written.
#pragma once

#include "runtime/shared_store/replica/block_pulls.h"

#include <set>

namespace m31::runtime::replication {

class BlockKeeper {
 public:
  BlockKeeper(Host& host, const Tuning& tuning, Loopback& loopback, BlockShelf& shelf, BlockPulls& pulls)
      : host_(host), tuning_(tuning), shelf_(shelf), pulls_(pulls), line_(loopback), reporting_(loopback) {}

  void tick(const Report* leader);
  // A writer's block may never be recorded, and nothing in the rows would then call for a comparison.
  void expect_strays();
  void expect_block_of(GenerationId generation);
  // The rows know of all damage that was found before the call once `comparisons()` has reached the result.
  std::uint64_t compare_now();
  std::uint64_t comparisons() const { return reported_comparisons_; }
  // Returns the last generation whose rows were compared with the shelf, and corrected.
  GenerationId compared_generation() const { return compared_generation_; }

 private:
  struct Wanted {
    store::BlockCopy copy;
    BlockFile file;
    std::vector<Holder> sources;
    bool is_in_state = false;
  };

  void ask_for_page(const store::BlockId& first);
  void compare_page(const store::BlockId& first, const Holdings& holdings);
  bool is_in_order(const HeldCopy& held);
  void act_on(const store::BlockId& block, BlockFacts facts, std::uint64_t shelf_version);
  void deal_with_stray(const BlockShelf::Shelved& shelved, const BlockFacts& facts, std::uint64_t shelf_version);
  void end_page(const std::optional<store::BlockId>& next);
  void compare_within(std::uint64_t time_ns) { due_ns_ = std::min(due_ns_, host_.now_ns() + time_ns); }
  void acquire_some();
  void acquire(const Wanted& wanted);
  void end_acquiring(const Wanted& wanted, const store::Result<void>& result);
  void report();

  Host& host_;
  const Tuning& tuning_;
  BlockShelf& shelf_;
  BlockPulls& pulls_;
  Loopback::Line line_, reporting_;

  GenerationId generation_ = 0, compared_generation_ = 0;
  bool has_compared_ = false;                // in this generation, although the findings may not have been reported yet
  std::uint64_t files_index_ = 0;            // of the leader, when the last comparison began
  std::optional<std::uint64_t> disk_stamp_;  // that the last comparison saw
  std::uint64_t due_ns_ = 0, rests_until_ns_ = 0;
  std::uint64_t begun_comparisons_ = 0, ended_comparisons_ = 0, reported_comparisons_ = 0;
  std::map<std::uint64_t, std::uint64_t> former_since_ns_;  // by lineage

  std::map<store::BlockId, Wanted> wanted_;
  std::set<store::BlockId> acquiring_;
  std::map<store::BlockId, store::CopyChange> unreported_;
};

}  // namespace m31::runtime::replication
