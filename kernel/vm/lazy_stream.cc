#include "kernel/vm/lazy_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/code/call_site.h"
#include "kernel/vm/frames.h"
#include "kernel/vm/raise.h"

namespace m31::vm {

using code::FnCode;
using code::Instruction;

namespace {

// What lies behind the registers in a frame at rest.
enum Rest : std::uint32_t { stream_rest, code_rest, pc_rest, turn_rest, rest_count };

// A view of the Fixed, until the next allocation.
class RestingFrame {
 public:
  RestingFrame(Slot fixed, std::uint32_t registers)
      : fixed_(as<Fixed>(fixed)), words_(wide_words(registers + rest_count)), registers_(registers) {}

  Slot* registers() const { return fixed_->slots + words_; }
  Slot& rest(Rest which) const { return registers()[registers_ + which]; }

  // Which registers hold references; null: none.
  void set_references(const std::uint64_t* bitmap) const {
    const std::uint32_t at = registers_ + stream_rest;
    if (words_ == 0) {
      const std::uint64_t map = (bitmap ? bitmap[0] : 0) | std::uint64_t{1} << at;
      fixed_->header = (fixed_->header & 0xffff'ffff) | map << 32;
      return;
    }
    for (std::uint32_t w = 0; w < words_; ++w) fixed_->slots[w] = bitmap && w < (registers_ + 63) / 64 ? bitmap[w] : 0;
    fixed_->slots[at / 64] |= std::uint64_t{1} << (at % 64);
  }

  bool is_reference(std::uint32_t reg) const { return (words_ == 0 ? fixed_->header >> 32 : fixed_->slots[reg / 64]) >> (reg % 64) & 1; }

 private:
  Fixed* fixed_;
  std::uint32_t words_, registers_;
};

// Its code is told by the last slots, whatever the number of registers.
const FnCode* code_of(Slot fixed) {
  const Fixed* frame = as<Fixed>(fixed);
  return reinterpret_cast<const FnCode*>(frame->slots[frame->count() - rest_count + code_rest]);
}

// The frame behind the stream that the native word `call` of `code` reads; 0: there is none.
Slot frame_read_by(const FnCode& code, const Instruction& call, const Slot* base) {
  if (static_cast<code::Op>(call.op) != code::Op::native) return 0;
  const FnCode::CallSite& site = code.call_sites[call.b];
  if (site.types.empty() || site.types[0]->kind != types::TypeKind::stream) return 0;
  Slot first = base[call.a];
  while (first && object(first)->kind() == ObjectKind::fixed) first = as<Fixed>(first)->slots[0];
  if (!first || object(first)->kind() != ObjectKind::handle || !(object(first)->header & flag_ref_items)) return 0;
  return as<Handle>(first)->word;
}

LazyStream& stream_of(const RestingFrame& frame) {
  return *static_cast<LazyStream*>(as<Handle>(frame.rest(stream_rest))->object);
}

// Takes the frame at work off the stack; its word is where the fibril stands then.
RestingFrame leave(Fibril& f) {
  const auto* caller = reinterpret_cast<const FnCode*>(f.base[-2]);
  const Instruction* call = reinterpret_cast<const Instruction*>(f.base[-1]) - 1;
  const FnCode* own = f.code;
  f.base -= distance_to_callee(*caller, *call);
  f.code = caller;
  f.pc = call;
  return {frame_read_by(*caller, *call, f.base), own->register_count};
}

Slot make_stream_handle(Heap& heap, HostObject* adopted, Slot frame) {
  Root keep(heap, frame);
  const Slot handle = make_handle(heap, adopted, 0);
  if (keep.get()) {
    as<Handle>(handle)->word = keep.get();
    object(handle)->header |= flag_ref_items;
  }
  return handle;
}

}  // namespace

NativeStatus LazyStream::next(NativeCall& call) {
  if (has_ended_) {
    call.args[1] = 0;
    return done(call, 0);
  }
  wants_text_ = false;
  call.fibril.wanted = this;
  return NativeStatus::again;
}

ChunkSource::State LazyStream::poll(Fibril& fibril) {
  if (has_item_) return State::ready;
  if (has_ended_) return State::end;
  wants_text_ = true;
  fibril.wanted = this;
  return State::again;
}

data::Text LazyStream::take() {
  has_item_ = false;
  return std::exchange(item_, {});
}

Slot make_stream_over(Heap& heap, Slot from, HostObject* adopted) {
  const bool is_lazy = object(from)->header & flag_ref_items;
  return make_stream_handle(heap, adopted, is_lazy ? as<Handle>(from)->word : 0);
}

StreamStage stage_of(Slot stream) {
  if (!(object(stream)->header & flag_ref_items)) return {};
  const Slot fixed = as<Handle>(stream)->word;
  const FnCode& code = *code_of(fixed);
  const RestingFrame frame(fixed, code.register_count);
  const core::FnInstance& function = *code.instance;
  const LazyStream& lazy = stream_of(frame);
  if (&lazy != as<Handle>(stream)->object || lazy.turn_ != 0 || lazy.runs_ || lazy.has_ended_ || !function.is_of_library) return {};
  const bool has_input = code.parameter_count > 0 && function.locals[0].type->kind == types::TypeKind::stream;
  return {function.name, has_input ? frame.registers()[0] : 0};
}

const core::FnInstance* unread_function_of(Slot stream) {
  if (!stage_of(stream).input) return nullptr;
  const FnCode& code = *code_of(as<Handle>(stream)->word);
  const RestingFrame frame(as<Handle>(stream)->word, code.register_count);
  for (std::uint32_t i = 0; i < code.parameter_count; ++i)
    if (code.instance->locals[i].type->is_ref && !frame.is_reference(i)) return nullptr;
  return stream_of(frame).is_lent() ? nullptr : code.instance;
}

Slot argument_of(Slot stream, std::uint32_t index) {
  const Slot fixed = as<Handle>(stream)->word;
  return RestingFrame(fixed, code_of(fixed)->register_count).registers()[index];
}

bool is_used_up(Slot stream) {
  if (!(object(stream)->header & flag_ref_items)) return false;
  const Slot fixed = as<Handle>(stream)->word;
  const RestingFrame frame(fixed, code_of(fixed)->register_count);
  const LazyStream& lazy = stream_of(frame);
  return !lazy.has_ended_ && (lazy.runs_ || frame.rest(turn_rest) != lazy.turn_);
}

std::vector<const FnCode*> resting_functions(const Heap& heap, bool only_unfinished) {
  std::vector<const FnCode*> functions;
  for (const External* each = heap.externals; each; each = each->next)
    if (each->kind() == ObjectKind::handle && (each->header & flag_ref_items) && static_cast<const Handle*>(each)->word) {
      const Slot fixed = static_cast<const Handle*>(each)->word;
      if (!only_unfinished || !stream_of(RestingFrame(fixed, code_of(fixed)->register_count)).has_ended()) functions.push_back(code_of(fixed));
    }
  return functions;
}

FrameInfo resting_place(Slot fixed) {
  const FnCode* const code = code_of(fixed);
  const auto* const pc = reinterpret_cast<const Instruction*>(RestingFrame(fixed, code->register_count).rest(pc_rest));
  return {code, static_cast<std::uint32_t>(pc - code->instructions.data())};
}

void set_resting_place(Slot fixed, const FrameInfo& place) {
  const RestingFrame frame(fixed, place.code->register_count);
  frame.rest(code_rest) = reinterpret_cast<Slot>(place.code);
  frame.rest(pc_rest) = reinterpret_cast<Slot>(place.code->instructions.data() + place.pc);
}

Slot make_lazy_stream(Fibril& f, const Instruction* begin) {
  const std::uint32_t registers = f.code->register_count, slots = registers + rest_count;
  Root stream(f.heap, make_handle(f.heap, new LazyStream));
  const std::vector<std::uint64_t> none((slots + 63) / 64);
  Root fixed(f.heap, slots > 32 ? make_wide(f.heap, slots, none.data()) : make_fixed(f.heap, slots, 0));
  const RestingFrame frame(fixed.get(), registers);
  std::copy_n(f.base, registers, frame.registers());
  frame.set_references(live_bitmap(*f.code, f.pc_index(), false));
  frame.rest(stream_rest) = stream.get();
  frame.rest(code_rest) = reinterpret_cast<Slot>(f.code);
  frame.rest(pc_rest) = reinterpret_cast<Slot>(begin);
  LazyStream* const object = &stream_of(frame);
  object->retain();
  return make_stream_handle(f.heap, object, fixed.get());
}

bool resume_stream(Fibril& f) {
  LazyStream* const wanted = std::exchange(f.wanted, nullptr);
  const Slot fixed = frame_read_by(*f.code, *f.pc, f.base);
  // A word that did without the item after all leaves its wish behind, and this is another one.
  if (!fixed) return true;
  const FnCode* callee = code_of(fixed);
  const RestingFrame frame(fixed, callee->register_count);
  if (&stream_of(frame) != wanted) return true;
  if (wanted->runs_) return raise_error(f, ErrorKind::value_error, "this stream has already ended with an error: a stream can be used only once");
  if (frame.rest(turn_rest) != wanted->turn_) return raise_error(f, ErrorKind::value_error, "this stream was used before: a stream can be used only once");

  Slot* window = f.base + distance_to_callee(*f.code, *f.pc);
  Slot* r = f.base;
  if (!room_for_frame(f, callee, f.pc, window, r)) return false;
  std::copy_n(frame.registers(), callee->register_count, window);
  frame.set_references(nullptr);
  wanted->runs_ = true;
  ++wanted->turn_;
  window[-2] = reinterpret_cast<Slot>(f.code);
  window[-1] = reinterpret_cast<Slot>(f.pc + 1);
  f.base = window;
  f.code = callee;
  f.pc = reinterpret_cast<const Instruction*>(frame.rest(pc_rest));
  return true;
}

void give_item(Fibril& f, Slot item) {
  const Slot* registers = f.base;
  const Instruction* at = f.pc;
  const std::uint64_t* references = live_bitmap(*f.code, f.pc_index(), false);
  const std::uint32_t count = f.code->register_count;
  const RestingFrame frame = leave(f);
  std::copy_n(registers, count, frame.registers());
  frame.set_references(references);
  frame.rest(pc_rest) = reinterpret_cast<Slot>(at + 1);
  LazyStream& stream = stream_of(frame);
  frame.rest(turn_rest) = stream.turn_;
  stream.runs_ = false;
  stream.use.note(true);
  if (stream.wants_text_) {
    stream.item_ = data::Text(text_of(item));
    stream.has_item_ = true;
    return;
  }
  f.base[f.pc->a + 1] = 1;
  f.base[f.pc->c] = item;
  ++f.pc;
}

void end_stream(Fibril& f) { stream_of(leave(f)).end(); }

}  // namespace m31::vm
