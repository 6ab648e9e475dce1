// ProgramOutput: the source of a stream that an external program writes. Functions that write a stream somewhere pass
// these bytes on unchanged, whereas they write the decoded lines of a file.
//
// It is used by the processor on which its fibril runs, and may be retained and dropped on any thread.
#pragma once

#include "kernel/words/streams/counted_source.h"

namespace m31::words {

class ProgramOutput : public CountedSource<> {};

// This is output that a function of the library passes on in parts, for example from another node.
class RelayedOutput final : public ProgramOutput {
 public:
  explicit RelayedOutput(vm::ChunkSource& parts) : parts_(parts) { parts_.retain(); }
  std::string plan() const override { return "the output of a program, as it arrives"; }
  State poll(vm::Fibril& fibril) override { return parts_.poll(fibril); }
  data::Text take() override { return parts_.take(); }
  vm::SourceFailure failure() const override { return parts_.failure(); }

 private:
  ~RelayedOutput() override { parts_.drop(); }

  vm::ChunkSource& parts_;
};

}  // namespace m31::words
