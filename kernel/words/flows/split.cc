#include "kernel/words/flows/split.h"

#include <algorithm>
#include <utility>

namespace m31::words {
namespace {

data::Text slice_of(const data::Text& text, std::size_t from, std::size_t count) {
  text.buffer()->retain();
  return {text.buffer(), text.view().substr(from, count)};
}

class UpToCut final : public CutSource {
 public:
  explicit UpToCut(CutSource& source) : source_(retained(source)) {}

  State poll(vm::Fibril& fibril) override {
    const State state = source_->poll(fibril);
    return state == State::again && source_->cut() != Cut::none ? State::end : state;
  }
  data::Text take() override { return source_->take(); }
  vm::SourceFailure failure() const override { return source_->failure(); }
  Cut cut() const override { return Cut::none; }
  void pass() override {}

 private:
  Counted<CutSource> source_;
};

}  // namespace

Piece Piece::take_front(std::size_t count) {
  Piece front{slice_of(bytes, 0, count), text, std::exchange(is_its_start, false)};
  bytes = slice_of(bytes, count, std::string_view::npos);
  return front;
}

void take_pieces(vm::ChunkSource& source, std::size_t& text, std::vector<Piece>& pieces) {
  Piece rest{source.take(), text};
  std::size_t at = 0;
  for (const vm::ChunkSource::TextBegin& begin : source.text_begins()) {
    if (begin.offset > at) pieces.push_back(rest.take_front(begin.offset - at));
    at = begin.offset;
    rest.text = text = begin.text;
    rest.is_its_start = true;
  }
  if (rest.size() > 0) pieces.push_back(std::move(rest));
}

data::Text PieceSource::take() {
  begin_ = {0, piece_.text};
  begins_ = {&begin_, piece_.is_its_start ? 1U : 0U};
  bytes_taken_ += piece_.size();
  return std::exchange(piece_.bytes, {});
}

SplitSource::SplitSource(Split split, Counted<vm::ChunkSource> files, vm::ChunkSource& origin)
    : PieceSource(origin), split_(std::move(split)), text_(split_.first_file), files_(std::move(files)) {}

auto SplitSource::poll(vm::Fibril& fibril) -> State {
  if (has_piece()) return State::ready;
  if (is_overrun_) return State::failed;
  while (next_ == split_.pieces.size() && files_)
    if (const State state = read_files(fibril); state != State::ready) return state;
  if (next_ < split_.pieces.size()) {
    ends_line_ = split_.pieces[next_].bytes.view().ends_with('\n');
    return offer(std::move(split_.pieces[next_++]));
  }
  // A source of several files puts a line end between two of them.
  if (split_.has_files() && split_.end_file < origin().text_count() && !std::exchange(ends_line_, true))
    return offer({data::Text("\n"), text_});
  cut_ = split_.ends_text ? Cut::after_text : Cut::in_text;
  return State::again;
}

auto SplitSource::read_files(vm::Fibril& fibril) -> State {
  const State state = files_->poll(fibril);
  if (state != State::ready && state != State::end) return state;
  split_.pieces.clear();
  next_ = 0;
  if (state == State::ready) take_pieces(*files_, text_, split_.pieces);
  const auto is_beyond = [&](const Piece& piece) { return piece.text >= split_.end_file; };
  if (std::erase_if(split_.pieces, is_beyond) > 0 || state == State::end) files_.reset();
  return State::ready;
}

vm::SourceFailure SplitSource::failure() const {
  return files_ ? files_->failure() : vm::SourceFailure{"a record goes on beyond its split"};
}

TextStream* lines_up_to_cut(CutSource& source, std::vector<Stage> stages) {
  return new TextStream(ChunkReader(new UpToCut(source)), std::move(stages));
}

}  // namespace m31::words
