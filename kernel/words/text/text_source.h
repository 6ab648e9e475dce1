// TextSource: what a source of bytes says, as text (text_decoder.h), for words that read text. Chunks of plain text are
// passed on whole, however many files they hold.
//
// Used by the processor on which its fibril runs. Any thread may use its inputs().
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/vm/native.h"
#include "kernel/words/text/text_decoder.h"

namespace m31::words {

class TextSource final : public vm::ChunkSource, private vm::InputSet {
 public:
  // REQUIRES: adopted->gives_bytes(), and nothing of it was read.
  // With an offset, it begins there in a file that is known to be plain text.
  explicit TextSource(vm::ChunkSource* adopted, std::uint64_t offset = 0) : source_(adopted), offset_(offset) {
    if (offset > 0) decoder_.assume_plain();
  }
  // Only its own reader decodes it, because a confined mapper could not load a converter.
  TextSource(vm::ChunkSource* adopted, std::string encoding)
      : source_(adopted), encoding_(encoding), offset_(0), decoder_(TextDecoder::For::lines, std::move(encoding)) {}
  TextSource(const TextSource&) = delete;
  const std::string& encoding() const { return encoding_; }  // It is empty unless the program has named one.

  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint64_t identity() const override { return source_->identity(); }
  std::uint8_t role() const override { return source_->role(); }
  std::string plan() const override { return source_->plan(); }
  vm::About about() const override { return source_->about(); }

  State poll(vm::Fibril& fibril) override { return decode(fibril, true); }
  data::Text take() override;
  vm::SourceFailure failure() const override { return fault_.empty() ? source_->failure() : vm::SourceFailure{fault_}; }
  bool is_of_several() const override { return source_->is_of_several(); }
  bool is_all_there() const override { return source_->is_all_there(); }
  std::span<const TextBegin> text_begins() const override { return given_begins_; }
  std::string_view text_name(std::size_t text) const override { return source_->text_name(text); }
  const data::FolderKinds* folder_kinds() const override { return source_->folder_kinds(); }
  std::uint64_t size_bytes() const override { return source_->size_bytes(); }
  bool can_look() const override { return source_->can_look(); }
  State look(vm::Fibril& fibril) override { return decode(fibril, false); }
  const vm::InputSet& inputs() const override { return *this; }
  std::optional<std::uint64_t> next_offset() const override;
  const ChunkSource& host_source() const override { return source_->host_source(); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return source_->wake_of(fibril); }

 private:
  ~TextSource() { source_->drop(); }

  // The inputs are those of the source, and are decoded when they are opened.
  std::size_t count() const override { return encoding().empty() ? source_->inputs().count() : 0; }
  std::string_view name_of(std::size_t text) const override { return source_->inputs().name_of(text); }
  std::uint64_t bytes_of(std::size_t text) const override { return source_->inputs().bytes_of(text); }
  bool can_seek(std::size_t text) const override { return source_->inputs().can_seek(text); }
  ChunkSource* open(const vm::TextRange& range, const std::function<void()>& wake) const override {
    return new TextSource(source_->inputs().open(range, wake), range.offset);
  }

  State decode(vm::Fibril& fibril, bool may_wait);
  std::string name() const;
  data::Text next_piece();
  bool join(data::Text& piece);

  vm::ChunkSource* const source_;
  const std::string encoding_;  // Mappers read it through inputs() while the reader replaces the state of the decoder.
  std::uint64_t offset_;        // The decoder has been given the text at hand up to here.
  std::atomic<std::uint32_t> count_{1};
  TextDecoder decoder_;
  data::Text chunk_;                     // of the source
  std::vector<TextBegin> begins_;        // in it
  std::size_t at_ = 0, next_begin_ = 0;  // what comes next
  std::size_t text_ = 0;                 // the number of the text at hand
  bool is_new_ = false;                  // nothing of it was given yet
  bool has_text_ = false, has_ended_ = false;
  char last_ = '\n';  // byte of the text

  data::Text text_given_, piece_;  // to be taken, and what comes after it
  std::vector<TextBegin> new_begins_, given_begins_;
  bool is_ready_ = false;
  std::string fault_;
};

// `lines`, `words` and `split` take a String as it is: it returns false after raising BadData for one that is
// compressed or in UTF-16.
[[nodiscard]] bool check_not_encoded(vm::Fibril& fibril, std::string_view text);

}  // namespace m31::words
