// Recruiter: gives a flow as many mappers as its plan finds worthwhile, on the cores here and on agents.
//
// It is used by the processor on which the owner runs.
#pragma once

#include <memory>
#include <span>

#include "kernel/dataflow/splits/mapper_pool.h"
#include "kernel/dataflow/splits/split_queue.h"
#include "kernel/vm/message.h"

namespace m31::dataflow {

// Returns whether each mapper should decode its own ranges of these Parquet files. Otherwise the owner decodes them.
// `agents` is null if there are none.
bool wants_row_ranges(vm::Fibril& owner, vm::FlowThreads& threads, const vm::ChunkSource& files,
                      const vm::MapperProxies* agents);

// Returns the agents that should read this range. `group_bytes` is as for a FlowPlan.
vm::HolderSet holders_of_range(const vm::TextHolders& holders, const FileRange& range, std::uint64_t group_bytes);

// Lowers the limits if memory is short, so that the mappers take at most a quarter of it.
vm::FlowBudget::Limits within_free_memory(vm::FlowBudget::Limits limits, const vm::FlowThreads& threads);

// A split may take so much longer, because its mapper fetches rows of distant tables.
std::uint64_t ns_for_tables(const FlowJob& job);

class Recruiter {
 public:
  // `arguments` are those of the flow's function, and are roots. `agents` is null if the host was not asked for them
  // yet.
  Recruiter(vm::FlowThreads& threads, const FlowJob& job, SplitQueue& queue, vm::Fibril& owner,
            std::span<const vm::Slot> arguments, std::shared_ptr<vm::MapperProxies> agents);
  ~Recruiter() { mappers_->close(); }
  Recruiter(const Recruiter&) = delete;

  void recruit(vm::Fibril& owner, std::span<const vm::Slot> arguments);
  MapperPool& mappers() { return *mappers_; }
  vm::MapperProxies& agents() { return *agents_; }  // REQUIRES: there is a sent job.
  std::shared_ptr<vm::MapperProxies> fresh_agents() const { return agents_ ? agents_->another() : nullptr; }
  // It is null until agents are asked.
  const std::shared_ptr<const std::string>& sent_job() const { return sent_job_; }
  bool has_mappers() const;  // It only counts those that can be given splits.
  bool has_mappers_on_agents() const;
  // Returns whether the owner should wait for mappers that are starting on agents, rather than read on by itself.
  bool awaits_agents() const;
  void submit(std::shared_ptr<Attempt> attempt);  // It goes to the mappers that should read its split.

 private:
  std::size_t sent_bytes() const { return values_.copied_bytes + values_.shared_bytes; }
  SplitSchedule::Reach farthest_reach(const Split& split) const;
  std::size_t wanted_on_agents(FlowPlan::Input left) const;
  void recruit_here(vm::Fibril& owner, std::span<const vm::Slot> arguments, std::size_t wanted);
  void recruit_agents(vm::Fibril& owner, std::span<const vm::Slot> arguments);
  std::unique_ptr<Mapper> make_mapper(vm::Fibril& owner, std::span<const vm::Slot> arguments);
  bool is_exclusive() const { return agents_ && agents_->is_exclusive(); }
  bool is_held() const { return agents_ && agents_->holding().holders; }
  bool sends_blocks(bool is_packed) const {
    return !is_held() && (is_exclusive() || queue_.flow_plan().is_worth_sending(is_packed));
  }

  vm::FlowThreads& threads_;
  const FlowJob& job_;
  SplitQueue& queue_;
  const std::shared_ptr<MapperPool> mappers_;
  MapperPool::Counts counts_;
  vm::ValueSize values_;  // A mapper needs about so much for the program's values.
  std::shared_ptr<vm::MapperProxies> agents_;
  std::size_t planned_at_holders_ = 0;  // So many mappers are expected there.
  std::shared_ptr<const std::string> sent_job_;
  bool is_starting_ = false, has_packed_files_ = false, has_submitted_ = false;
};

}  // namespace m31::dataflow
