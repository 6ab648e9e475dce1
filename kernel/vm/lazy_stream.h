// Streams that functions make. In the library `map` of a stream is a function that gives items (the native word stream.give): a call of it makes a
// stream and runs nothing. Each item that is wanted runs the function on to its next `give`; in between, its registers rest in the heap:
//
//   Handle of the stream -- word --> Fixed: registers | Handle of the LazyStream, code, pc, turn
//
// An item is wanted by a native word: stream.next, behind a loop, or one that reads text. It returns `again` (or `blocked`), as for any source,
// and the VM puts the frame above the word's own, runs it like any other, and when it gives, takes it off and calls the word again. The stream is
// the word's first argument, or in slot 0 of the Fixed that took that one's place (kernel/words/streams/native_state.h). So no bytecode runs on the
// C++ stack, and the function may raise (to who reads), wait, be interrupted and collected. A stream that a word makes of such a
// one names the same frame: make_stream_over.
//
// A frame is used by turns, so that a copy of the stream in another heap (a name of an earlier cell) cannot repeat what was read.
#pragma once

#include <atomic>
#include <tuple>
#include <vector>

#include "kernel/vm/heap.h"
#include "kernel/vm/native.h"

namespace m31::core {
struct FnInstance;
}  // namespace m31::core

namespace m31::code {
struct FnCode;
struct Instruction;
}  // namespace m31::code

namespace m31::vm {

struct FrameInfo;

// The function behind a lazy stream that has not begun, if it is one of the library.
struct StreamStage {
  std::string_view library_function;
  Slot input = 0;  // Its first argument, if that is a stream. It is 0 for any other stream.
};

// What is known outside the heap: whether there is more, and the item that a word on text has asked for.
class LazyStream final : public ChunkSource, public ItemSource {
 public:
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(HandleRole::stream); }
  std::string plan() const override { return "a computed stream"; }

  ItemSource* items() override { return this; }
  NativeStatus next(NativeCall& call) override;

  State poll(Fibril& fibril) override;
  data::Text take() override;
  SourceFailure failure() const override { return {}; }

  // A consumer has taken over the function's work (kernel/dataflow/splits/stream_parts.h). Unless the function can begin in the middle of its
  // input, the stream counts as failed until `end` is called.
  void lend(bool is_resumable) { is_lent_ = true, runs_ = !is_resumable; }
  bool is_lent() const { return is_lent_; }
  bool has_ended() const { return has_ended_; }
  bool has_begun() const { return turn_ > 0 || is_lent_ || has_ended_; }
  void end() { runs_ = false, has_ended_ = use.has_ended = true; }

  // A checkpoint keeps these. An item that a word on text has asked for is lost, as is that word's stream.
  auto fields() { return std::tie(wants_text_, runs_, has_ended_, turn_); }

 private:
  friend bool resume_stream(Fibril& fibril);
  friend void give_item(Fibril& fibril, Slot item);
  friend StreamStage stage_of(Slot stream);
  friend bool is_used_up(Slot stream);

  std::atomic<std::uint32_t> count_{1};
  data::Text item_;
  bool has_item_ = false, wants_text_ = false, runs_ = false, has_ended_ = false, is_lent_ = false;
  std::uint64_t turn_ = 0;
};

// A stream that reads `from`, the handle of another one. May collect.
Slot make_stream_over(Heap& heap, Slot from, HostObject* adopted);

StreamStage stage_of(Slot stream);
// Returns the function of stage_of, unless the stream is lent or has not kept all of its arguments.
const core::FnInstance* unread_function_of(Slot stream);
Slot argument_of(Slot stream, std::uint32_t index);   // REQUIRES: unread_function_of(stream)
// Returns whether it is a lazy stream that will raise an error if it is read again.
bool is_used_up(Slot stream);

// Returns the functions behind the lazy streams in a heap.
std::vector<const code::FnCode*> resting_functions(const Heap& heap, bool only_unfinished = false);
// A resting frame holds the addresses of its code and of the instruction at which it goes on, which differ in another process.
FrameInfo resting_place(Slot frame);
void set_resting_place(Slot frame, const FrameInfo& place);

// ---- for the interpreter
// At make_stream: its frame as a stream that begins at `begin`.
Slot make_lazy_stream(Fibril& fibril, const code::Instruction* begin);
// A native word at `pc` wants an item: goes on in the function that makes it. False: that raised.
bool resume_stream(Fibril& fibril);
// At give and end_stream: back to the word.
void give_item(Fibril& fibril, Slot item);
void end_stream(Fibril& fibril);

}  // namespace m31::vm
