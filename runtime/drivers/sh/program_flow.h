// ProgramFlow: a stream through a program of the machine, `stdin | sh("sort")`: what one stream gives is what it reads, and what it writes is the
// next one. A text that no word was put on comes to it byte for byte, all else as lines. Both go on as the result is read, in bounded memory: whoever waits for output hands on, meanwhile, as much input as the program takes.
//
// A status that is not 0 is a ShellError behind the last line. A program that has enough and ends (`head -1`) is none.
//
// Thread: the processor on which its fibril runs; retain and drop on any.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "kernel/words/streams/program_output.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/sh/open_program.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class ProgramFlow final : public words::ProgramOutput {
 public:
  struct Input {
    std::vector<words::Stage> stages;
    bool is_plain_text;
    words::ChunkReader reader;                           // It has no source if somebody else writes the input.
  };
  using ShowErrors = void (*)(vm::Fibril& reader, std::string_view standard_error);
  // `make_wake` gives the same waiting call again, as long as the fibril has not been woken: there is more than one thing to wait for.
  ProgramFlow(std::shared_ptr<OpenProgram> program, Input input, MakeWake make_wake, Refusal refusal, ShowErrors show_errors);

  std::string plan() const override { return plan_; }

  State poll(vm::Fibril& fibril) override;
  State look(vm::Fibril& fibril) override;              // It feeds no input, and leaves the end to poll.
  data::Text take() override { return output_->take(); }
  vm::SourceFailure failure() const override;

 private:
  struct Shared;                                         // with the I/O thread
  ~ProgramFlow() override;
  State poll_output(vm::Fibril& fibril);
  void show_errors(vm::Fibril& fibril, bool is_last);
  void feed(vm::Fibril& fibril);
  words::TextStream::Pull pull_some(vm::Fibril& fibril, data::Text& some);
  void hand_on(data::Text text);
  State look_at_end(vm::Fibril& fibril);

  ProgramHold* const hold_;
  FlowSource* const output_;
  words::TextStream input_;
  const MakeWake make_wake_;
  const ShowErrors show_errors_;
  const std::string plan_;
  const std::shared_ptr<Shared> shared_;
  bool input_has_ended_ = false, input_has_failed_ = false, asked_for_end_ = false, has_shown_all_errors_ = false;
  std::optional<Failure> failure_;                       // of the program
};

}  // namespace m31::runtime
