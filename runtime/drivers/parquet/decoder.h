// Decoder: a running `m31-duck --read`, which serves one request after another
// (runtime/sidecars/plugins/duck/duck_frames.h). It parses foreign files, so it runs in the jail, and its frames are
// not trusted.
//
// Thread: the processor of the fibril that uses it.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "runtime/drivers/sh/program_flow.h"
#include "runtime/drivers/sh/sh_driver.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {

// Returns the command that runs m31-duck with this option.
ShCommand duck_command(std::string_view option);

class Decoder {
 public:
  using State = vm::ChunkSource::State;
  struct Setting {
    ShDriver& programs;
    std::shared_ptr<Sandbox> sandbox;  // The program is charged to it. It may be null.
    MakeWake make_wake;
    ProgramFlow::ShowErrors show_errors;
  };
  explicit Decoder(Setting setting);  // Starts the program.
  ~Decoder();

  void begin(words::Counted<vm::ChunkSource> request);
  struct Frame {
    DuckFrame tag{};
    data::Text contents;
  };
  // Sets `frame` if it returns `ready`, and never returns `end`. Unless it `may_wait`, nobody is woken after `wait`.
  State next(vm::Fibril& fibril, bool may_wait, Frame& frame);
  const Failure& failure() const { return failure_; }  // Its kind is `shell_error` if the program is to blame.
  void finish(vm::Fibril& fibril);                     // The request has been answered.
  bool can_serve_again(vm::Fibril& fibril);

 private:
  struct Start;
  class Requests;
  State await_start(vm::Fibril& fibril);
  State fail(Failure failure);
  bool cut_frame(Frame& frame);

  const Setting setting_;
  const std::string folder_;  // It resolves relative paths here.
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  const std::shared_ptr<Start> start_;
  const words::Counted<Requests> requests_;
  words::Counted<ProgramFlow> output_;
  data::Text unread_;
  std::string head_, contents_;  // These are the beginning of a frame that has come in several chunks.
  Failure failure_{};
};

}  // namespace m31::runtime
