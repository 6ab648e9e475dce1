// TextStream: what stands behind a Stream[String]: chunks of text from the host and the stages that were put on them so far. Words that
// take a stream and give one (words, lower, ...) only add a stage; the word that wants a result (freq, count, a loop)
// runs all of them as one pipeline, fused where it can be, in one pass over the chunks.
//
// A source of the host (ChunkSource) comes as a stream of the lines of its text. A stream is used once: use() takes the source out of it, and
// gives nothing the second time.
//
// Counted by the handles that name it; used by the processor on which its fibril runs.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <type_traits>
#include <typeinfo>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/vm/native.h"
#include "kernel/words/streams/file_separators.h"
#include "kernel/words/streams/pipeline.h"
#include "kernel/words/text/stripe.h"

namespace m31::words {

class MarkedSource;
class TextStage;
class TextStream;

// Owns one count of a HostObject.
struct DropCount {
  void operator()(vm::HostObject* object) const { object->drop(); }
};
template <class T>
using Counted = std::unique_ptr<T, DropCount>;
template <class T>
Counted<T> retained(T& object) {
  object.retain();
  return Counted<T>(&object);
}

// A source implements this if each of its chunks comes from one file, but it does not report where files begin.
class FileOfChunk {
 public:
  virtual std::string_view file_name() const = 0;   // It is about the chunk that was taken last.

 protected:
  ~FileOfChunk() = default;
};

// A source of the host implements this if a later reader continues where its own has stopped.
class SharedText {
 public:
  virtual void is_pulled_by(TextStream& reader) const = 0;

 protected:
  ~SharedText() = default;
};

// A source with the chunk that is being worked on. Owns a count of the source.
class ChunkReader {
 public:
  explicit ChunkReader(vm::ChunkSource* adopted) : source_(adopted) {}
  ChunkReader(ChunkReader&& other) noexcept
      : source_(std::exchange(other.source_, nullptr)), chunk_(std::move(other.chunk_)), left_(other.left_), in_item_(other.in_item_) {}
  ~ChunkReader() {
    if (source_) source_->drop();
  }

  enum class Step : std::uint8_t { some, text_end, wait, again, end, failed };
  // Some: left() is not empty. Text_end, of a source that gives items: what came since the last one is a text of its own; until end_text().
  Step next(vm::Fibril& fibril);
  void end_text() { in_item_ = false; }
  std::string_view left() const { return left_; }
  std::string_view left_of_file();                            // Returns left() up to the beginning of the next file.
  std::string_view file_name() const;                         // It is about the last result of left_of_file().
  void advance(std::size_t bytes) { left_.remove_prefix(bytes); }
  vm::SourceFailure failure() const { return source_->failure(); }
  // What comes is wanted as text, and not as the bytes of files. REQUIRES: nothing was read.
  void read_text();
  void replace_source(vm::ChunkSource* adopted) {
    if (vm::ChunkSource* const old = std::exchange(source_, adopted)) old->drop();
  }
  vm::ChunkSource* source() const { return source_; }         // null once it was moved from
  bool gives_items() const { return source_->items(); }       // each chunk is a text of its own, and not a part of one

  // Returns left() without a copy, and advances behind it.
  data::Text take_left();
  void go_back(std::size_t bytes) { left_ = chunk_.view().substr(chunk_.view().size() - left_.size() - bytes); }

 private:
  vm::ChunkSource* source_;
  data::Text chunk_;
  std::string_view left_;
  bool in_item_ = false;
  std::size_t file_ = 0, next_begin_ = 0;
};

// An object of ours behind a handle: a stream, or the state of a word that is interrupted.
class NativeObject : public vm::HostObject {
 public:
  virtual ~NativeObject() = default;
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint64_t identity() const override { return number_.get(); }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }
  // A stream of texts in which no line ends, as a stream of lines; it has none itself any more. Nothing: it is something else.
  virtual std::optional<ChunkReader> take_lines() { return std::nullopt; }

 private:
  std::atomic<std::uint32_t> count_{1};
  vm::StreamNumber number_;
};

// The object of a native word behind a handle; null if it is another kind of object.
template <class T>
T* native_object(vm::Slot handle) {
  vm::HostObject* const object = vm::as<vm::Handle>(handle)->object;
  if constexpr (std::is_final_v<T>)   // asked once for each item of a stream
    if (object && &typeid(*object) == &typeid(T)) return static_cast<T*>(object);
  return dynamic_cast<T*>(object);
}

class TextStream final : public NativeObject {
 public:
  TextStream(ChunkReader reader, std::vector<Stage> stages) : reader_(std::move(reader)), stages_(std::move(stages)) {}

  // The stream behind a handle, whose object becomes a TextStream if it was the host's source. Null: not a stream of text.
  static TextStream* behind(vm::Slot handle);

  const std::vector<Stage>& stages() const { return stages_; }
  vm::ChunkSource* source() const { return reader_.source(); }
  vm::About about() const override { return source() ? source()->about() : vm::About(); }
  // Whether it gives the text of its source as that comes: no word was put on it, not even `lines`.
  bool is_plain_text() const { return is_plain_text_; }
  bool can_pull() const { return !used_; }
  bool can_use() const { return !used_ && !each_; }  // no word has used it, and no loop has begun
  // REQUIRES: can_use. The text, for who reads it; the source as it is, for another stream over it.
  ChunkReader use() {
    reader_.read_text();
    return hand_on();
  }
  ChunkReader hand_on() {
    used_ = true;
    made_by.reset();
    return std::move(reader_);
  }
  // From now on the stream has the lines of this source, as if it were new. A flow calls this for each segment.
  void restart(vm::ChunkSource* adopted);
  std::shared_ptr<const TextStage> made_by;   // It is null once the stream has been used.

  // Pulling items one by one, for a loop over the stream.
  enum class Pull : std::uint8_t { item, wait, again, end, failed };
  // Item: item() holds it until the next pull. `fuel` is taken off.
  Pull pull(vm::Fibril& fibril, std::int64_t& fuel) {
    if (const Pull pulled = has_more_at_hand() ? Pull::item : pull_more(fibril, fuel); pulled != Pull::item) return pulled;
    if (lines_.empty()) {
      item_ = {queued_.view().data() + next_byte_, sizes_[next_piece_]};
      next_byte_ += sizes_[next_piece_++];
      return Pull::item;
    }
    item_ = {lines_.data(), lines_.find('\n')};
    lines_.remove_prefix(item_.size() + 1);
    if (item_.ends_with('\r')) item_.remove_suffix(1);
    ++earlier_pieces_;
    return Pull::item;
  }
  // Or its bytes in parts, none of which is empty. Plain text is returned as it comes from its source, unless a loop has
  // begun to read it. Otherwise a part has the items that are at hand, each followed by a newline.
  Pull pull_text(vm::Fibril& fibril, data::Text& part);
  Pull pull_lines(vm::Fibril& fibril, data::Text& part);   // It always does the latter.
  std::string_view item() const { return item_; }
  bool has_more_at_hand() const { return next_piece_ != sizes_.size() || !lines_.empty(); }   // the next pull gives an item
  std::string_view bytes_at_hand() const { return lines_.empty() ? queued_.view().substr(next_byte_) : lines_; }
  bool has_whole_lines_at_hand() const { return !lines_.empty(); }   // Those bytes then have their line ends.
  void skip_items_within(std::size_t bytes);   // Drops the items that end within so many of those bytes.
  std::string_view file_name() const { return source() ? reader_.file_name() : std::string_view(); }   // It is about item().
  vm::SourceFailure failure() const { return reader_.failure(); }
  vm::StreamUse& loop_use() { return loop_use_; }
  // Gives up the bytes that it has taken from the host and not delivered. Returns nothing if a stage or a decoder holds some of them.
  std::optional<data::Text> take_unread();

  // ---- for checkpoints (kernel/dataflow/splits/saved_streams.h)
  bool has_ended() const { return ended_ && !has_more_at_hand(); }
  std::uint64_t pulled() const { return earlier_pieces_ + next_piece_ + to_skip_; }
  // It is new, and its source begins after `before` items. It goes on after `pulled` items.
  void resume(std::uint64_t before, std::uint64_t pulled);
  void set_plain_text(bool is_plain_text) { is_plain_text_ = is_plain_text; }
  bool was_pulled_as_text() const { return was_pulled_as_text_; }

 private:
  void begin_pulling();
  Pull pull_more(vm::Fibril& fibril, std::int64_t& fuel);
  std::size_t feed(std::string_view text);
  bool marks_cut();
  void skip_pieces();
  void queue(std::string_view piece);

  ChunkReader reader_;
  std::vector<Stage> stages_;
  bool used_ = false;
  bool is_plain_text_ = false;
  bool has_handle_ = false;         // Otherwise it may be a member of another object, which nobody can retain.

  std::unique_ptr<Pipeline> each_;  // made by the first pull
  vm::StreamUse loop_use_;
  bool ended_ = false;
  std::string_view item_;
  std::string_view lines_;          // Without other stages, whole lines are taken straight from the reader's chunk.
  bool is_in_line_ = false;         // The stages hold the beginning of a line.
  GrowingBytes queued_;             // pieces of the last stripe one after the other
  std::vector<std::size_t> sizes_;
  std::size_t next_piece_ = 0, next_byte_ = 0;

  MarkedSource* marked_ = nullptr;  // This is the source, if checkpoints save the stream.
  std::uint64_t earlier_pieces_ = 0, to_skip_ = 0;
  bool was_pulled_as_text_ = false;
  FileSeparators separators_;
};

// The stages of a stream `before` on which `stage` is put. A stream of lines stays one under `lines`.
std::vector<Stage> with_stage(const std::vector<Stage>& before, Stage stage);

}  // namespace m31::words
