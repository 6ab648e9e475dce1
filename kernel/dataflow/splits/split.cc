#include "kernel/dataflow/splits/split.h"

#include <algorithm>
#include <utility>

namespace m31::dataflow {
namespace {

words::CutSource::State poll_up_to_cut(words::CutSource& source, vm::Fibril& fibril) {
  const words::CutSource::State state = source.poll(fibril);
  return state == words::CutSource::State::again && source.cut() != words::CutSource::Cut::none
             ? words::CutSource::State::end
             : state;
}

class UpToCut final : public words::CutSource, public words::FileOfChunk {
 public:
  explicit UpToCut(PieceSource& source) : source_(words::retained(source)) {}

  State poll(vm::Fibril& fibril) override { return poll_up_to_cut(*source_, fibril); }
  data::Text take() override { return source_->take(); }
  vm::SourceFailure failure() const override { return source_->failure(); }
  Cut cut() const override { return Cut::none; }
  void pass() override {}
  std::string_view file_name() const override { return source_->text_name(source_->text_taken()); }

 private:
  words::Counted<PieceSource> source_;
};

class BlocksUpToCut final : public BlockSource {
 public:
  explicit BlocksUpToCut(PieceSource& source) : source_(words::retained(source)) {}

  words::CutSource::State next(vm::Fibril& fibril, bool, words::Piece& block) override {
    const words::CutSource::State state = poll_up_to_cut(*source_, fibril);
    if (state == words::CutSource::State::ready) block = source_->take_piece();
    return state;
  }
  vm::ChunkSource& text() const override { return *source_; }

 private:
  words::Counted<PieceSource> source_;
};

}  // namespace

words::Piece PieceSource::take_piece() {
  begin_ = {0, piece_.text};
  begins_ = {&begin_, piece_.is_its_start ? 1U : 0U};
  bytes_taken_ += piece_.size();
  return std::exchange(piece_, {});
}

std::uint64_t Split::bytes() const {
  std::uint64_t all = range.bytes;
  for (const words::Piece& piece : pieces) all += piece.size();
  return all;
}

SplitSource::SplitSource(Split split, words::Counted<vm::ChunkSource> files, vm::ChunkSource& origin,
                         words::SharedState guide)
    : PieceSource(origin),
      split_(std::move(split)),
      text_(split_.range.first),
      files_(std::move(files)),
      cutter_(split_.range.has_rows ? FileRange() : split_.range, std::move(guide)) {}

auto SplitSource::poll(vm::Fibril& fibril) -> State {
  if (has_piece()) return State::ready;
  if (is_overrun_) return State::failed;
  while (next_ == split_.pieces.size() && files_)
    if (const State state = read_files(fibril); state != State::ready) return state;
  if (next_ < split_.pieces.size()) {
    ends_line_ = split_.pieces[next_].bytes.view().ends_with('\n');
    return offer(std::move(split_.pieces[next_++]));
  }
  const bool has_range = !split_.range.empty();
  // A source of several files puts a line end between two of them.
  if (has_range && !split_.range.has_rows && split_.range.end < origin().inputs().count() &&
      !std::exchange(ends_line_, true))
    return offer({data::Text("\n"), text_});
  cut_ = (has_range ? !cutter_.is_done() : split_.ends_text) ? Cut::after_text : Cut::in_text;
  return State::again;
}

auto SplitSource::read_files(vm::Fibril& fibril) -> State {
  const State state = files_->poll(fibril);
  could_not_read_ = state == State::failed;
  if (state != State::ready && state != State::end) return state;
  split_.pieces.clear();
  next_ = 0;
  if (state == State::ready) words::take_pieces(*files_, text_, split_.pieces);
  const auto is_beyond = [&](const words::Piece& piece) { return piece.text >= split_.range.end; };
  const bool is_last = std::erase_if(split_.pieces, is_beyond) > 0 || state == State::end;
  cutter_.trim(split_.pieces, files_->next_offset(), is_last);
  is_overrun_ = cutter_.is_void();
  if (is_last || cutter_.is_done()) files_.reset();
  if (split_.range.block_bytes > 0 && !blocks_ && !split_.pieces.empty())
    blocks_.emplace(BlockShape{split_.range.block_bytes}, cutter_.ends().begin);
  if (blocks_) blocks_->cut(split_.pieces, !files_);
  return is_overrun_ ? State::failed : State::ready;
}

vm::SourceFailure SplitSource::failure() const {
  return could_not_read_ ? files_->failure() : vm::SourceFailure{"a record goes on beyond its split"};
}

vm::ChunkSource* text_up_to_cut(PieceSource& source) { return new UpToCut(source); }

std::unique_ptr<BlockSource> blocks_up_to_cut(PieceSource& source) { return std::make_unique<BlocksUpToCut>(source); }

}  // namespace m31::dataflow
