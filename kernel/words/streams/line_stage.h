// LineStage: the base of a source that makes lines from those of a stream, without a value in the heap for each one.
//
// It is used by the processor on which its fibril runs.
#pragma once

#include <string>
#include <string_view>

#include "kernel/words/streams/counted_source.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {

class LineStage : public CountedSource<>, public FileOfChunk {
 public:
  data::Text take() final {
    data::Text text(output_.view());
    output_.clear();
    return text;
  }
  vm::SourceFailure failure() const override { return input_.failure(); }
  std::string_view file_name() const override { return input_.file_name(); }

 protected:
  using Pull = TextStream::Pull;
  static constexpr auto fuel_per_poll = static_cast<std::int64_t>(quantum_bytes / 16);

  explicit LineStage(TextStream& stream) : input_(stream.use(), stream.stages()) {}
  TextStream& input() { return input_; }
  GrowingBytes& output() { return output_; }

  // The reader gets what there is before this waits for more input.
  bool may_pull(const TextStream& stream) const {
    return output_.empty() || (stream.has_more_at_hand() && output_.size() < quantum_bytes);
  }
  // REQUIRES: `pulled` is not an item.
  State state_after(Pull pulled) const {
    if (pulled == Pull::wait) return State::wait;
    if (pulled == Pull::failed) return State::failed;
    return !output_.empty() ? State::ready : pulled == Pull::end ? State::end : State::again;
  }
  // The reader removes one carriage return together with the newline.
  void end_line() {
    if (output_.view().ends_with('\r')) output_.append('\r');
    output_.append('\n');
  }
  void put(std::string_view line) {
    output_.append(line);
    end_line();
  }

 private:
  TextStream input_;
  GrowingBytes output_;
};

// Returns the stream behind an argument if a stage can be added to it. Otherwise it raises an error and returns null.
inline TextStream* unused_stream(NativeCall& call, std::uint32_t argument = 0) {
  TextStream* const stream = TextStream::behind(call.args[argument]);
  if (stream && stream->can_use()) return stream;
  stream ? call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once")
         : call.raise(ErrorKind::type_error, "this is not a stream of text");
  return nullptr;
}

}  // namespace m31::words
