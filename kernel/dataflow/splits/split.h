// Split: a part of the input of a flow. SplitSource gives its text, and then stands at a cut.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/dataflow/programs/block_source.h"
#include "kernel/dataflow/splits/range_cutter.h"
#include "kernel/words/streams/cut_source.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::dataflow {

// It has text that was read already, or a range that whoever reads it opens and unpacks, or both in this order.
struct Split {
  std::vector<words::Piece> pieces;
  FileRange range;
  bool ends_text = false;                 // For a range, this only turns out when it is read.
  std::shared_ptr<const void> open_file;  // See CachedFiles.

  // To its reader, each range of rows is a text of its own.
  bool begins_text() const { return pieces.empty() ? range.from == 0 || range.has_rows : pieces.front().is_its_start; }
  std::size_t first_text() const { return pieces.empty() ? range.first : pieces.front().text; }
  std::size_t end_text() const { return range.empty() ? pieces.back().text + 1 : range.end; }
  std::uint64_t bytes() const;
};

// What a source has in common with the one that it takes its pieces from.
class PieceSource : public words::CutSource {
 public:
  data::Text take() final { return take_piece().bytes; }
  words::Piece take_piece();
  std::span<const TextBegin> text_begins() const final { return begins_; }
  std::string_view text_name(std::size_t text) const final { return origin_->text_name(text); }
  const data::FolderKinds* folder_kinds() const final { return origin_->folder_kinds(); }
  bool is_of_several() const final { return origin_->is_of_several(); }
  std::uint64_t packed_rows() const final { return origin_->packed_rows(); }
  std::function<void()> wake_of(vm::Fibril& fibril) final { return origin_->wake_of(fibril); }
  std::size_t text_taken() const { return begin_.text; }  // The last piece has come from this text.
  std::size_t bytes_taken() const { return bytes_taken_; }

 protected:
  explicit PieceSource(vm::ChunkSource& origin) : origin_(words::retained(origin)) {}
  vm::ChunkSource& origin() const { return *origin_; }
  std::size_t offered_bytes() const { return piece_.size(); }
  bool has_piece() const { return offered_bytes() > 0; }
  // take() will return this piece.
  State offer(words::Piece piece) {
    piece_ = std::move(piece);
    return State::ready;
  }

 private:
  words::Counted<vm::ChunkSource> origin_;
  words::Piece piece_;
  TextBegin begin_{};
  std::span<const TextBegin> begins_;
  std::size_t bytes_taken_ = 0;
};

class SplitSource final : public PieceSource {
 public:
  // `files` supplies the text of the split's range and perhaps more, or is null without a range. `guide` is for the
  // RangeCutter.
  SplitSource(Split split, words::Counted<vm::ChunkSource> files, vm::ChunkSource& origin, words::SharedState guide);

  State poll(vm::Fibril& fibril) override;
  vm::SourceFailure failure() const override;
  bool is_all_there() const override { return true; }
  Cut cut() const override { return cut_; }
  // The reader needs more than the split has, so the source fails.
  void pass() override {
    cut_ = Cut::none;
    is_overrun_ = true;
  }
  const FileRange& range() const { return split_.range; }
  RangeEnds ends() const { return cutter_.ends(); }
  bool could_not_read() const { return could_not_read_; }

 private:
  State read_files(vm::Fibril& fibril);

  Split split_;
  std::size_t next_ = 0, text_ = 0;
  words::Counted<vm::ChunkSource> files_;
  RangeCutter cutter_;
  std::optional<BlockCutter> blocks_;
  Cut cut_ = Cut::none;
  bool ends_line_ = true, is_overrun_ = false, could_not_read_ = false;
};

// Returns a source with one count, which ends at the next cut.
vm::ChunkSource* text_up_to_cut(PieceSource& source);
// This is the same for a source whose pieces are blocks.
std::unique_ptr<BlockSource> blocks_up_to_cut(PieceSource& source);

}  // namespace m31::dataflow
