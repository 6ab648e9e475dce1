// MarkedSource: passes on the text of files, and keeps the last place at which their reader could start again.
//
// It makes a cut (cut_source.h) in each chunk: after the last line of a plain file, and otherwise before the last file
// that begins there. A reader that is between two records at the cut marks it. A checkpoint then saves that mark and
// the number of items that were taken since, which the restored reader skips.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/words/streams/cut_source.h"
#include "kernel/words/streams/reader_state.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::words {

// A source of the host has this interface if it reads files.
class SavedSource {
 public:
  virtual bool is_saved() const = 0;  // Returns whether its session takes checkpoints.
  // Followed files count as one text without an end, which their source can only open again at the last mark.
  virtual bool is_followed() const = 0;
  virtual void note_mark(std::uint64_t offset) const = 0;

 protected:
  ~SavedSource() = default;
};
bool is_saved(const vm::ChunkSource& source);
bool is_followed(const vm::ChunkSource& source);
// Returns whether a checkpoint may have to save how far this fibril has read it.
bool needs_position(const vm::ChunkSource& source, const vm::Fibril& reader);
void before_flow(vm::NativeCall& call);  // See vm::Host.

struct StreamMark {
  std::size_t text = 0;
  std::uint64_t offset = 0;
  std::uint64_t taken = 0;  // So many items lie before it.
  std::string state;        // This is the ReaderState of a reader of rows.
  ReadCounts counts;
  auto fields() { return std::tie(text, offset, taken, state, counts); }
};

class MarkedSource final : public CutSource {
 public:
  // `source` gives text, and has come to the text with this number.
  MarkedSource(Counted<vm::ChunkSource> source, std::size_t text)
      : whole_(retained(*source)), source_(std::move(source)), text_(text), next_text_(whole_->inputs().count()) {}
  // Reads the files of `whole`, which gives text, from a mark on.
  MarkedSource(Counted<vm::ChunkSource> whole, StreamMark from);

  Cut cut() const override { return front_.bytes.view().empty() ? cut_ : Cut::none; }
  void pass() override { cut_ = Cut::none; }
  void mark(std::uint64_t taken, std::string state = {}, const ReadCounts& counts = {});  // REQUIRES: it is at a cut
  const vm::ChunkSource& whole() const { return *whole_; }
  const std::optional<StreamMark>& last_mark() const { return mark_; }

  State poll(vm::Fibril& fibril) override;
  data::Text take() override { return std::exchange(front_.bytes, {}); }
  std::span<const TextBegin> text_begins() const override { return front_.begins; }
  vm::SourceFailure failure() const override { return source_->failure(); }
  std::uint64_t identity() const override { return whole_->identity(); }
  std::string plan() const override { return whole_->plan(); }
  vm::About about() const override { return whole_->about(); }
  bool is_of_several() const override { return whole_->is_of_several(); }
  bool is_all_there() const override { return source_->is_all_there(); }
  std::string_view text_name(std::size_t text) const override { return whole_->text_name(text); }
  const data::FolderKinds* folder_kinds() const override { return whole_->folder_kinds(); }
  std::uint64_t size_bytes() const override { return whole_->size_bytes(); }
  const ChunkSource& host_source() const override { return whole_->host_source(); }

 private:
  struct Part {
    data::Text bytes;
    std::vector<TextBegin> begins;
  };
  void fetch();
  void open_rest();
  void split_at(std::size_t at, Cut cut, std::uint64_t offset);

  const Counted<vm::ChunkSource> whole_;
  Counted<vm::ChunkSource> source_;
  std::size_t text_;             // The source has come to this text.
  std::size_t next_text_;        // This is the first text that the source does not read.
  bool is_inside_text_ = false;  // The source began in the middle of a text.
  bool ends_line_ = true;
  Part front_, back_;  // These lie before and after the cut.
  Cut cut_ = Cut::none;
  std::uint64_t cut_offset_ = 0;
  std::optional<StreamMark> mark_;
};

}  // namespace m31::words
