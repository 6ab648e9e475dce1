// MappedOutput: the text of `sh.map`, which is what a program writes for each block of its input, in order.
//
// It is used by the thread that runs its reader.
#pragma once

#include "kernel/dataflow/programs/block_runs.h"
#include "kernel/dataflow/programs/block_source.h"
#include "kernel/dataflow/programs/repeated_headers.h"
#include "kernel/words/streams/counted_source.h"

namespace m31::dataflow {

class MappedOutput final : public words::CountedSource<> {
 public:
  // A mapper passes `wake`. It runs one copy at a time, and keeps standard error for the owner of its flow.
  MappedOutput(std::shared_ptr<BlockProgram> program, std::unique_ptr<BlockSource> blocks,
               std::function<void()> wake = nullptr);
  void use_agents(std::shared_ptr<vm::MapperProxies> agents, std::string job) {
    runs_->use_agents(std::move(agents), std::move(job));
  }

  State poll(vm::Fibril& fibril) override { return advance(fibril, true); }
  data::Text take() override { return std::exchange(output_, {}); }
  vm::SourceFailure failure() const override;
  std::string plan() const override { return "the output of sh.map over " + blocks_->text().plan(); }
  bool can_look() const override { return blocks_->can_look(); }
  State look(vm::Fibril& fibril) override { return advance(fibril, false); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return wake_ ? wake_ : program_->wake_of(fibril); }

  // ---- for flows that run the program in their splits
  const std::shared_ptr<BlockProgram>& program() const { return program_; }
  vm::ChunkSource* input_for_splits() const;  // Returns null if the program has to be run by this object.
  void stop() { runs_->stop(); }
  std::string take_errors() { return std::exchange(errors_, {}); }
  std::string program_failure() const { return failure_ ? failure_->message : ""; }

 private:
  ~MappedOutput() override { stop(); }
  State advance(vm::Fibril& fibril, bool may_wait);
  void feed(vm::Fibril& fibril, bool may_wait);
  void accept(vm::Fibril& fibril, BlockRuns::Run run);
  BlockProgram::Fault with_place(const words::Piece& block, BlockProgram::Fault failure) const;

  const std::shared_ptr<BlockProgram> program_;
  const std::unique_ptr<BlockSource> blocks_;
  const std::function<void()> wake_;
  const std::shared_ptr<BlockRuns> runs_;
  State input_ = State::ready;  // This is what the blocks have answered last.
  bool has_begun_ = false;
  RepeatedHeaders headers_{program_->settings.shape};
  data::Text output_;
  std::string errors_;
  std::optional<BlockProgram::Fault> failure_;
};

void warn_of_fault_on_agent(vm::Fibril& fibril, const std::string& message);

}  // namespace m31::dataflow
