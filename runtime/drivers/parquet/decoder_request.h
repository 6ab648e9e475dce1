// DecoderRequest: everything that a Decoder is sent for one request.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "kernel/words/streams/counted_source.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/sidecars/plugins/duck/decoder_messages.h"

namespace m31::runtime {

class DecoderRequest : public words::CountedSource<> {
 public:
  explicit DecoderRequest(std::string frames) : frames_(std::move(frames)) {}

  virtual bool fetch(vm::Fibril&, WantedBytes) { return false; }  // Returns false if the decoder may not ask for that.
  State poll(vm::Fibril&) override { return frames_.empty() ? State::end : State::ready; }
  data::Text take() final { return data::Text(std::exchange(frames_, {})); }
  vm::SourceFailure failure() const override { return {}; }

 protected:
  std::string frames_;
};

// After its frames, it gives the bytes that the decoder asks for. It says `end` whenever none are outstanding.
// The decoder opens one file at a time, so the first bytes of the next objects are fetched before it asks.
class FetchingRequest final : public DecoderRequest {
 public:
  // The decoder's text 0 is `first_text` of the inputs of `files`. `wake` is as for vm::InputSet::open.
  FetchingRequest(std::string frames, vm::ChunkSource& files, std::size_t first_text, std::function<void()> wake);

  bool fetch(vm::Fibril& fibril, WantedBytes wanted) override;
  State poll(vm::Fibril& fibril) override;
  vm::SourceFailure failure() const override;

 private:
  void start_fetches(vm::Fibril& fibril);
  void fetch_ahead(vm::Fibril& fibril);
  words::Counted<vm::ChunkSource> open(vm::Fibril& fibril, WantedBytes wanted) const;
  State read_first(vm::Fibril& fibril);

  const words::Counted<vm::ChunkSource> files_;
  const std::size_t first_text_;
  const std::function<void()> wake_;
  std::deque<WantedBytes> wanted_;
  std::deque<words::Counted<vm::ChunkSource>> fetches_;  // These read the first items of wanted_.
  std::deque<WantedBytes> expected_;
  std::deque<words::Counted<vm::ChunkSource>> ahead_;  // These read the first items of expected_.
  std::size_t opened_files_ = 0;
  std::string bytes_, shortage_;
};

// It sends whole files, one after another.
class StreamingRequest final : public DecoderRequest {
 public:
  // Unless it `opens_again`, it reads `files` itself, which then has to be a single file.
  StreamingRequest(std::string frames, vm::ChunkSource& files, std::deque<FileOrder> orders, bool opens_again)
      : DecoderRequest(std::move(frames)),
        files_(words::retained(files)),
        orders_(std::move(orders)),
        opens_again_(opens_again) {}

  State poll(vm::Fibril& fibril) override;
  vm::SourceFailure failure() const override { return file_->failure(); }

 private:
  const words::Counted<vm::ChunkSource> files_;
  std::deque<FileOrder> orders_;
  const bool opens_again_;
  words::Counted<vm::ChunkSource> file_;
};

}  // namespace m31::runtime
