// MappedProgram: runs the command of `sh.map` on blocks, through the driver `sh`, in the shell or on an agent.
#pragma once

#include <atomic>

#include "kernel/dataflow/programs/block_program.h"
#include "runtime/drivers/sh/private_folder.h"
#include "runtime/drivers/sh/program_flow.h"

namespace m31::runtime {

class MappedProgram final : public dataflow::BlockProgram {
 public:
  static constexpr std::string_view warning_prefix = "warning: sh.map: ";

  // An agent has none of these, because its reader is a mapper.
  struct Reader {
    MakeWake make_wake;
    Refusal refusal = nullptr;
    ProgramFlow::ShowErrors show_errors = nullptr;
    std::shared_ptr<Sandbox> sandbox;
  };
  MappedProgram(Driver& driver, ShCommand command, Settings settings, Reader reader)
      : BlockProgram(std::move(settings)), driver_(driver), command_(std::move(command)), reader_(std::move(reader)) {}

  // Checks the files of `reads:`. If the program may run on agents, it reads them and prepares encoded().
  std::expected<void, Failure> pack(const std::vector<std::string>& reads);
  // Returns null if the bytes are malformed. If they have files, these are written to a new `folder`.
  static std::shared_ptr<MappedProgram> unpack(std::string_view bytes, Driver& driver, std::string node,
                                               std::unique_ptr<PrivateFolder>& folder);

  std::uint64_t new_group() override;
  void start(std::uint64_t group, data::Text input, std::function<void(Result)> done) override;
  void stop(std::uint64_t group) override { driver_.cancel(group); }
  const std::string& encoded() const override { return encoded_; }
  std::function<void()> wake_of(vm::Fibril& reader) override { return reader_.make_wake(reader); }
  std::string refusal(vm::Fibril& reader) override { return reader_.refusal(reader, "sh"); }
  void show_errors(vm::Fibril& reader, std::string_view errors) override { reader_.show_errors(reader, errors); }

 private:
  Driver& driver_;
  const ShCommand command_;
  const Reader reader_;
  std::string encoded_;
  std::optional<Fault> unusable_;  // Its files could not be written.
};

}  // namespace m31::runtime
