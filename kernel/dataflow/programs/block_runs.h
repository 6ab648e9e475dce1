// BlockRuns: the copies of a program that run for one reader, and their results in the order of their blocks. When a
// copy ends, the next one starts without the reader, which may be busy.
//
// If the program is slow, blocks are also sent to agents, and their whole output comes back. Unlike the splits of a
// flow, that is not speculative, so it also serves a program that may only run once.
//
// Thread: any.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "kernel/dataflow/programs/block_program.h"
#include "kernel/vm/mapper_proxies.h"

namespace m31::dataflow {

class BlockRuns final : public vm::MapperProxies::Events, public std::enable_shared_from_this<BlockRuns> {
 public:
  struct Run {
    words::Piece block;
    BlockProgram::Result result;
    std::optional<BlockProgram::Fault> fault_on_agent;  // It is only set for the first such block of an agent.
    bool is_done = false;
  };

  BlockRuns(std::shared_ptr<BlockProgram> program, unsigned copies)
      : program_(std::move(program)), group_(program_->new_group()), copies_(copies) {}
  void use_agents(std::shared_ptr<vm::MapperProxies> agents, std::string job);  // REQUIRES: no block was added.

  bool has_room();
  bool empty();
  void add(words::Piece block);
  std::optional<Run> take();                   // Returns the first run if it is done.
  void on_change(std::function<void()> wake);  // It is called once, when there may be room or a result.
  void stop();

 private:
  using Lock = std::unique_lock<std::mutex>;
  using Clock = std::chrono::steady_clock;
  using MapperId = vm::MapperProxies::MapperId;

  void joined(MapperId mapper, bool shares_files) override;
  void joined_at(MapperId, vm::HolderId) override {}
  bool answered(MapperId mapper, std::optional<std::string> outcome) override;
  void lost(MapperId mapper) override;
  void tick() override;

  bool may_start_next() const;
  void send_to_agents();
  Run* next_for_here();
  void start_here(Run& run, Lock& lock);
  void finish(Run& run, BlockProgram::Result result);
  void settle(Lock& lock);

  const std::shared_ptr<BlockProgram> program_;
  const std::uint64_t group_;
  const unsigned copies_;  // So many may run on this machine.
  std::mutex mutex_;
  std::deque<Run> runs_;
  std::size_t started_ = 0, running_here_ = 0, output_bytes_ = 0;  // These are about `runs_`.
  bool has_failed_ = false, is_stopped_ = false, has_news_ = false;
  std::function<void()> wake_;

  std::shared_ptr<vm::MapperProxies> agents_;
  std::string job_;                             // It is empty once it has been sent.
  std::map<MapperId, Clock::time_point> idle_;  // Each has been idle since then.
  std::map<MapperId, Run*> busy_;
  std::deque<Run*> returned_;  // An agent has failed at these, so they run here.
  std::set<std::string> failing_nodes_;
  std::uint64_t bytes_here_ = 0, ns_here_ = 0;
};

}  // namespace m31::dataflow
