// TextStage: records how a native stage, such as `column(3)`, has made a stream of text. As long as nothing has been
// read, a flow can then apply that stage to each split instead (kernel/dataflow/splits/stream_parts.h).
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "kernel/words/streams/text_stream.h"

namespace m31::words {

class TextStage {
 public:
  // The first argument of the call is a stream of text, and the others are Ints, lists of Ints or strings.
  TextStage(const vm::NativeCall& call, vm::NativeFunction function, TextStream& input);

  bool is_made_by(std::string_view native) const;
  // Returns another handle for the stream that the stage was given. `result` is what it returned. May collect.
  vm::Slot input(vm::Heap& heap, vm::Slot result) const;
  std::size_t argument_count() const { return arguments_.size(); }
  vm::Slot argument(vm::Heap& heap, std::size_t index) const;  // The input does not count. May collect.

 private:
  using Argument = std::variant<vm::Slot, std::string, std::vector<vm::Slot>>;
  const vm::NativeFunction function_;
  std::vector<Argument> arguments_;
  // These describe the input.
  const Counted<vm::ChunkSource> source_;
  const std::vector<Stage> stages_;
  const bool is_plain_text_;
  const std::shared_ptr<const TextStage> made_by_;
};

std::span<const vm::Slot> items_in(vm::Slot list);  // It is valid until the next allocation.

vm::NativeStatus apply_recorded(vm::NativeCall& call, vm::NativeFunction stage, vm::NativeFunction entry);

// The table of native functions lists each stage on text in this form.
template <vm::NativeFunction Apply>
vm::NativeStatus recorded(vm::NativeCall& call) {
  return apply_recorded(call, Apply, recorded<Apply>);
}

}  // namespace m31::words
