#include "runtime/execution/mappers/agent/relayed_files.h"

#include "kernel/data/codec.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/execution/depots/agent/member_store.h"
#include "runtime/execution/mappers/agent/split_inputs.h"

namespace m31::runtime {

class RelayedFiles::Fetch final : public words::CountedSource<> {
 public:
  Fetch(RelayedFiles& relay, const WantedBytes& wanted, const StoredText* stored)
      : relay_(relay), number_(++relay.last_number_) {
    if (stored) read_held(stored->upload, wanted);
    if (stored && relay_.asks_depot_ && bytes_.size() < wanted.size) {
      bytes_ += relay_.ask_depot_(
          codec::encode(depot::StoredRange{*stored, wanted.offset + bytes_.size(), wanted.size - bytes_.size()}));
      relay_.asks_depot_ = bytes_.size() == wanted.size;
    }
    if (bytes_.size() == wanted.size) return;
    relay_.awaited_[number_] = this;
    const WantedBytes rest{wanted.text, wanted.offset + bytes_.size(), wanted.size - bytes_.size()};
    write_frame(relay_.tunnel_, codec::encode(FromMapper(FetchBytes{number_, rest})));
  }
  ~Fetch() override { relay_.awaited_.erase(number_); }

  void append(std::string_view bytes) { bytes_ += bytes; }
  State poll(vm::Fibril& fibril) override { return look(fibril); }
  State look(vm::Fibril&) override {
    return relay_.awaited_.contains(number_) ? State::wait : bytes_.empty() ? State::end : State::ready;
  }
  data::Text take() override { return data::Text(std::exchange(bytes_, {})); }
  vm::SourceFailure failure() const override { return {}; }

 private:
  void read_held(const store::UploadId& upload, const WantedBytes& wanted) {
    bytes_.resize(wanted.size);
    std::size_t size = 0;
    for (std::size_t count = 1; count > 0 && size < wanted.size; size += count)
      count = relay_.held_->read(upload, wanted.offset + size, std::span(bytes_).subspan(size)).value_or(0);
    bytes_.resize(size);
  }

  RelayedFiles& relay_;
  const std::uint64_t number_;
  std::string bytes_;
};

class RelayedFiles::Files final : public SplitInputs {
 public:
  Files(RelayedFiles& relay, const ReadSplit& split) : SplitInputs(split.sizes), relay_(relay), stored_(split.stored) {}

 private:
  ChunkSource* open(const vm::TextRange& range, const std::function<void()>&) const override {
    return new Fetch(relay_, {range.first, range.offset, range.expected_end - range.offset},
                     relay_.held_ && range.first < stored_.size() ? &stored_[range.first] : nullptr);
  }

  RelayedFiles& relay_;
  const std::vector<StoredText> stored_;
};

words::Counted<vm::ChunkSource> RelayedFiles::open(const ReadSplit& split) {
  asks_depot_ = split.has_depot;
  return words::Counted<vm::ChunkSource>(new Files(*this, split));
}

void RelayedFiles::take(const FetchedBytes& answer) {
  if (const auto fetch = awaited_.extract(answer.number)) fetch.mapped()->append(answer.bytes);
}

}  // namespace m31::runtime
