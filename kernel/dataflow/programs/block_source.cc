#include "kernel/dataflow/programs/block_source.h"

#include <algorithm>

namespace m31::dataflow {
namespace {

class StreamBlocks final : public BlockSource {
 public:
  using State = vm::ChunkSource::State;

  StreamBlocks(words::TextStream& stream, const BlockShape& shape)
      : is_plain_(stream.is_plain_text()), lines_(stream.use(), stream.stages()), cutter_(shape) {}

  State next(vm::Fibril& fibril, bool may_wait, words::Piece& block) override {
    if (blocks_.empty() && !has_ended_) {
      const State state = is_plain_ ? read_text(fibril, may_wait) : read_lines(fibril);
      has_ended_ = state == State::end;
      if (state != State::ready && !has_ended_) return state;
      cutter_.cut(blocks_, has_ended_);
      std::ranges::reverse(blocks_);
    }
    if (blocks_.empty()) return has_ended_ ? State::end : State::again;
    block = std::move(blocks_.back());
    blocks_.pop_back();
    return State::ready;
  }
  vm::ChunkSource& text() const override { return *lines_.source(); }
  bool can_look() const override { return is_plain_ && text().can_look(); }

 private:
  State read_text(vm::Fibril& fibril, bool may_wait) {
    const State state = may_wait ? text().poll(fibril) : text().look(fibril);
    if (state == State::ready) words::take_pieces(text(), text_, blocks_);
    return state;
  }

  // After other stages, a line no longer has a place in a file.
  State read_lines(vm::Fibril& fibril) {
    using enum words::TextStream::Pull;
    data::Text some;
    const words::TextStream::Pull pulled = lines_.pull_lines(fibril, some);
    if (pulled == item) return blocks_.push_back({std::move(some), words::Piece::no_text}), State::ready;
    return pulled == wait ? State::wait : pulled == again ? State::again : pulled == end ? State::end : State::failed;
  }

  const bool is_plain_;
  words::TextStream lines_;
  BlockCutter cutter_;
  std::size_t text_ = 0;
  std::vector<words::Piece> blocks_;  // The next one is the last.
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<BlockSource> BlockSource::of(words::TextStream& stream, const BlockShape& shape) {
  return std::make_unique<StreamBlocks>(stream, shape);
}

}  // namespace m31::dataflow
