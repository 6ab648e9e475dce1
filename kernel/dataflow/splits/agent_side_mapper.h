// AgentSideMapper: a Mapper in a process on an agent. It takes its job and its splits as bytes (split_codec.h), and
// answers with bytes. It is used by one thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/dataflow/splits/mapper.h"

namespace m31::dataflow {

class AgentSideMapper {
 public:
  using MakeProgram = std::function<std::shared_ptr<BlockProgram>(std::string_view encoded)>;
  // Returns null if the job is malformed or its code is not found.
  static std::unique_ptr<AgentSideMapper> make(std::string_view job, vm::FindCode find, void* context,
                                               data::MakeJsonParser make_json_parser,
                                               const MakeProgram& make_program = nullptr);

  // `files` can open the split's bytes or batches, and is null if the split holds its text. Returns false if the
  // split is malformed. The rest is as for a Mapper.
  bool begin(std::string_view split, words::Counted<vm::ChunkSource> files, const std::function<void()>& wake);
  void deposit_with(DepositParcel deposit) { job_.deposit = std::move(deposit); }  // It may be null.
  void look_up_with(LookUp look_up) { job_.look_up = std::move(look_up); }
  Mapper::Progress run() { return mapper_->run(); }
  void cancel() { attempt_->is_cancelled = true; }
  std::optional<std::string> take_outcome();  // Returns nothing if the text could not be read.
  bool is_broken() const { return mapper_->is_broken(); }

 private:
  AgentSideMapper() = default;

  FlowJob job_;
  std::unique_ptr<Mapper> mapper_;
  std::shared_ptr<Attempt> attempt_;
};

}  // namespace m31::dataflow
