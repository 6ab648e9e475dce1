// column(n): of each line its nth part between blanks, as a stream of lines again: the text of a chunk becomes a shorter text, which the words
// behind it (freq, count, ..) read like any other, with nothing made for each line.
#include <cstring>

#include "kernel/words/streams/record_stream.h"
#include "kernel/words/streams/text_stage.h"
#include "kernel/words/text/item_limit.h"

namespace m31::words {
namespace {

// A source over a source. A line that is not yet whole waits for the next chunk.
class ColumnSource final : public vm::ChunkSource {
 public:
  ColumnSource(ChunkReader reader, std::size_t column) : reader_(std::move(reader)), column_(column) {}
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

  State poll(vm::Fibril& fibril) override {
    while (made_.empty()) {
      if (ended_) return State::end;
      switch (reader_.next(fibril)) {
        case ChunkReader::Step::some: take_chunk(); break;
        case ChunkReader::Step::wait: return State::wait;
        case ChunkReader::Step::again: return State::again;
        case ChunkReader::Step::failed: return State::failed;
        case ChunkReader::Step::text_end:              // an item is a line
          reader_.end_text();
          take_line(carried_);
          carried_.clear();
          break;
        case ChunkReader::Step::end:
          ended_ = true;
          if (!carried_.empty()) take_line(carried_);
          carried_.clear();
          break;
      }
    }
    return State::ready;
  }
  data::Text take() override {
    data::Text text{std::string_view(made_)};
    made_.clear();
    return text;
  }
  vm::SourceFailure failure() const override { return reader_.failure(); }

 private:
  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }

  void take_line(std::string_view line) {
    std::size_t at = 0;
    for (std::size_t column = 0;; ++column) {
      while (at < line.size() && is_blank(line[at])) ++at;
      const std::size_t begin = at;
      while (at < line.size() && !is_blank(line[at])) ++at;
      if (column < column_ && at < line.size()) continue;
      if (column == column_) made_.append(line, begin, at - begin);
      break;
    }
    made_ += '\n';
  }

  // At most a piece at a time, so that the reader can be interrupted.
  void take_chunk() {
    std::string_view left = reader_.left().substr(0, quantum_bytes);
    const std::size_t taken = left.size();
    made_.reserve(left.size());
    while (!left.empty()) {
      const auto* const end = static_cast<const char*>(std::memchr(left.data(), '\n', left.size()));
      if (!end) break;
      const auto size = static_cast<std::size_t>(end - left.data());
      if (carried_.empty()) {
        take_line(left.substr(0, size));
      } else {
        carried_.append(left, 0, size);
        take_line(carried_);
        carried_.clear();
      }
      left.remove_prefix(size + 1);
    }
    expect_item(carried_.size() + left.size());
    carried_ += left;
    reader_.advance(taken);
  }

  std::atomic<std::uint32_t> count_{1};
  ChunkReader reader_;
  std::size_t column_;
  std::string carried_, made_;
  bool ended_ = false;
};

template <bool of_text>
NativeStatus column(NativeCall& call) {
  const auto number = static_cast<std::int64_t>(call.args[1]);
  if (number < 0) return call.raise(ErrorKind::value_error, "columns are counted from 0");
  const auto column_of = [&](ChunkReader reader) {
    return new TextStream(ChunkReader(new ColumnSource(std::move(reader), static_cast<std::size_t>(number))), {Stage::lines});
  };
  if constexpr (of_text) {
    return done(call, vm::make_handle(call.heap, column_of(reader_of(counted_text(call.args[0])))));
  } else {
    TextStream* const stream = untouched_stream(call, "column");
    if (!stream) return NativeStatus::raised;
    return done(call, vm::make_stream_over(call.heap, call.args[0], column_of(stream->use())));
  }
}

constexpr vm::NativeEntry column_entries[] = {{"column.stream", recorded<column<false>>}, {"column.text", column<true>}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable column_natives;
const NativeTable column_natives = words::column_entries;
}  // namespace m31::vm
