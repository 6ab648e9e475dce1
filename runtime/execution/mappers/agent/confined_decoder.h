// ConfinedDecoder: the Decoder of a mapper on an agent. It confines itself like a turn process, so it needs no jail,
// and can read nothing but the bytes that the mapper gives it. A confined mapper cannot start another one, so it also
// outlasts a request that is given up.
//
// It starts no thread, and wakes nobody: after `wait`, the mapper's process has to call `await`.
#pragma once

#include <chrono>
#include <expected>
#include <string>
#include <vector>

#include "kernel/words/streams/text_stream.h"
#include "runtime/base/processes/child_process.h"
#include "runtime/drivers/parquet/decoder.h"

namespace m31::runtime {

class ConfinedDecoder final : public Decoder {
 public:
  explicit ConfinedDecoder(std::size_t memory_bytes_max);  // Starts the program.
  // Waits until DuckDB has been loaded. Returns its version, or the reason why it cannot be used.
  std::expected<std::string, std::string> await_start();

  // Returns a source whose inputs, whichever range is opened, give the answer to this request over `files`.
  words::Counted<vm::ChunkSource> rows_of(words::Counted<vm::ChunkSource> files, std::string request);
  void begin(words::Counted<vm::ChunkSource> request);
  State next(vm::Fibril& fibril, bool may_wait, Frame& frame) override;
  bool lacks_bytes() const { return lacks_bytes_; }  // The last `wait` was for the files, and not for the program.
  void await(std::chrono::milliseconds longest) const;
  bool has_ended() const { return has_ended_; }

 private:
  bool receive();
  State feed(vm::Fibril& fibril);

  ChildProcess process_;
  Fd socket_;
  words::Counted<vm::ChunkSource> request_;  // It is null once it has been answered.
  unsigned abandoned_ = 0;                   // The answers to so many requests have yet to be skipped.
  data::Text unsent_;
  std::string received_;
  DuckFrameCutter frames_;
  bool lacks_bytes_ = false, has_ended_ = false;
};

}  // namespace m31::runtime
