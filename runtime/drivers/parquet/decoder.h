// Decoder: a running m31-duck that reads Parquet files, for one request after another
// (runtime/sidecars/plugins/duck/decoder_messages.h). It parses foreign files, so its frames are not trusted.
//
// Thread: that of the fibril that uses it.
#pragma once

#include <string>

#include "kernel/vm/native.h"
#include "runtime/drivers/driver.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {

// Cuts the output of m31-duck into frames.
class DuckFrameCutter {
 public:
  struct Frame {
    DuckFrame tag{};
    data::Text contents;
  };
  void add(data::Text chunk) { unread_ = std::move(chunk); }  // REQUIRES: it is empty.
  bool next(Frame& frame);                                    // Returns false if more has to be added.
  bool empty() const { return unread_.view().empty(); }

 private:
  data::Text unread_;
  std::string head_, contents_;  // These are the beginning of a frame that has come in several chunks.
};

class Decoder {
 public:
  using State = vm::ChunkSource::State;
  using Frame = DuckFrameCutter::Frame;

  // Sets `frame` if it returns `ready`, and never returns `end`. Unless it `may_wait`, nobody is woken after `wait`.
  virtual State next(vm::Fibril& fibril, bool may_wait, Frame& frame) = 0;
  const Failure& failure() const { return failure_; }  // Its kind is `shell_error` if the program is to blame.

 protected:
  ~Decoder() = default;
  State fail(Failure failure) {
    failure_ = std::move(failure);
    return State::failed;
  }
  State fail_like(const vm::ChunkSource& source) {
    return fail({source.failure().kind, std::string(source.failure().message), source.failure().code});
  }

 private:
  Failure failure_{};
};

}  // namespace m31::runtime
