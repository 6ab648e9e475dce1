// JailedDecoder: the Decoder of a shell. It runs in the jail, where it can open local files by itself. Where
// there is no jail, as in a container, it confines itself, and asks for the bytes of those files too.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "runtime/drivers/parquet/decoder.h"
#include "runtime/drivers/sh/program_flow.h"
#include "runtime/drivers/sh/sh_driver.h"

namespace m31::runtime {

// Returns the command that runs m31-duck with this option.
ShCommand duck_command(std::string_view option);

class JailedDecoder final : public Decoder {
 public:
  // Starts the program, and charges it to the sandbox unless that is null.
  JailedDecoder(ShDriver& programs, std::shared_ptr<Sandbox> sandbox);
  ~JailedDecoder();

  void begin(words::Counted<vm::ChunkSource> request, MakeWake make_wake);
  State next(vm::Fibril& fibril, bool may_wait, Frame& frame) override;
  std::string finish();  // The request has been answered. Returns what the program has written to standard error.
  bool can_serve_again(vm::Fibril& fibril);
  const std::string& version() const { return version_; }  // It is that of DuckDB, and is known after the first frame.

 private:
  struct Start;
  class Requests;
  State await_start(vm::Fibril& fibril);

  const std::string folder_;  // It resolves relative paths here.
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  const std::shared_ptr<Start> start_;
  const words::Counted<Requests> requests_;
  MakeWake make_wake_;
  words::Counted<ProgramFlow> output_;
  DuckFrameCutter frames_;
  std::string version_;
};

}  // namespace m31::runtime
