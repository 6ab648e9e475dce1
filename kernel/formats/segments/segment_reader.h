// SegmentReader: a source whose chunks are segments, which a function fetches one by one.
#pragma once

#include <functional>

#include "kernel/vm/rows_lost.h"
#include "kernel/words/streams/counted_source.h"

namespace m31::formats {

class SegmentReader final : public words::CountedSource<>, private vm::InputSet {
 public:
  using Fetch = std::function<std::string(std::size_t segment)>;  // It may block, and may throw RowsLost.
  SegmentReader(Fetch fetch, std::size_t first, std::size_t end) : fetch_(std::move(fetch)), next_(first), end_(end) {}

  State poll(vm::Fibril&) override {
    try {
      if (bytes_.empty() && failure_.empty() && next_ < end_) bytes_ = fetch_(next_), ++next_;
    } catch (const vm::RowsLost& lost) {
      failure_ = lost.what();
    }
    return !failure_.empty() ? State::failed : bytes_.empty() ? State::end : State::ready;
  }
  data::Text take() override { return data::Text(std::exchange(bytes_, {})); }
  vm::SourceFailure failure() const override { return {failure_}; }
  const vm::InputSet& inputs() const override { return *this; }

 private:
  std::size_t count() const override { return end_; }
  std::string_view name_of(std::size_t) const override { return {}; }
  std::uint64_t bytes_of(std::size_t) const override { return 0; }
  bool can_seek(std::size_t) const override { return false; }
  ChunkSource* open(const vm::TextRange& range, const std::function<void()>&) const override {
    return new SegmentReader(fetch_, range.first, range.end);
  }

  const Fetch fetch_;
  std::size_t next_;
  const std::size_t end_;
  std::string bytes_, failure_;
};

}  // namespace m31::formats
