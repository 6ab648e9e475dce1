// ShardedTable: the owner's side of a distant table, and the `_ShardedTable` of share/m31/join_shards.m31. It is one
// stage of an exchange, whose tasks leave shards in their depots. A task is repeated when its shard is lost.
#pragma once

#include "kernel/dataflow/exchange/split_repeater.h"
#include "kernel/dataflow/shards/shard_map.h"

namespace m31::dataflow {

class ShardedTable final : public DistantTable {
 public:
  ShardedTable(std::shared_ptr<vm::Scratch> scratch, bool has_cells)
      : scratch_(std::move(scratch)), has_cells_(has_cells) {}

  // ---- while the second table is read
  bool begin_exchange(FlowRun& flow, vm::Fibril& owner);  // See FlowRun::offer_exchange.
  void decline_exchange() { is_declined_ = true; }
  bool has_begun() const { return shuffle_ != nullptr; }
  NativeStatus add(NativeCall& call, std::string_view part);
  void end_input(std::uint64_t index_bytes);

  // ---- while the first table is read
  std::uint64_t loss_count() override;
  NativeStatus complete(NativeCall& call) override;
  SentTable sent() const override;
  vm::DepotProxies& depots() const override { return shuffle_->exchange()->depots(); }
  bool is_copied() const override { return is_copied_; }
  void note_copy() { is_copied_ = true; }
  bool fits_here() const { return 3 * index_bytes_ < scratch_->free_bytes(); }
  vm::Scratch& scratch() const { return *scratch_; }
  const ShardMap& map() const { return map_; }

  // These would read the first table, unless they are null.
  void expect_readers(std::shared_ptr<vm::MapperProxies> agents, bool are_at_work);
  bool has_readers_on_agents() const { return has_readers_on_agents_; }
  void prepare_for_keys();  // This has to be called before keys of the first table are looked up.

 private:
  void place(const Shuffle::Result& result);

  const std::shared_ptr<vm::Scratch> scratch_;
  const bool has_cells_;
  std::shared_ptr<Shuffle> shuffle_;
  ShardMap map_;
  std::set<std::uint32_t> live_depots_;  // These are indices into the map's depots.
  std::uint64_t index_bytes_ = 0, missing_count_ = 0, loss_count_ = 0;
  std::shared_ptr<vm::MapperProxies> readers_;
  bool is_declined_ = false, is_copied_ = false, has_readers_on_agents_ = false;
};

}  // namespace m31::dataflow
