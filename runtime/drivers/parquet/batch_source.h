// BatchSource: the batches with which a Decoder answers one request. The request is made when it is first read.
#pragma once

#include <optional>
#include <string>

#include "runtime/drivers/parquet/decoder.h"
#include "runtime/drivers/parquet/decoder_request.h"

namespace m31::runtime {

class BatchSource : public words::CountedSource<> {
 public:
  // Without a request, there are no batches.
  explicit BatchSource(words::Counted<DecoderRequest> request) : request_(std::move(request)) {}

  State poll(vm::Fibril& fibril) final { return find_batch(fibril, true); }
  State look(vm::Fibril& fibril) final { return find_batch(fibril, false); }
  data::Text take() final { return std::exchange(batch_, {}); }
  vm::SourceFailure failure() const final;

 private:
  virtual Decoder& begin_request(vm::Fibril& fibril, words::Counted<vm::ChunkSource> request) = 0;
  virtual void end_request(vm::Fibril&) {}
  virtual void note(const FileLayout&) {}
  virtual std::string refusal(vm::Fibril&) { return {}; }  // Returns why the fibril may not read on.

  State find_batch(vm::Fibril& fibril, bool may_wait);
  bool follow(vm::Fibril& fibril, Decoder::Frame frame);
  void fail_in_file(ErrorKind kind, std::string_view why);

  words::Counted<DecoderRequest> request_;  // It is null once it has been answered.
  Decoder* decoder_ = nullptr;
  std::string file_;
  data::Text batch_;
  std::optional<Failure> failure_;
};

}  // namespace m31::runtime
