#include "kernel/vm/loop_streams.h"

#include <array>

#include "kernel/code/call_site.h"
#include "kernel/vm/layout.h"

namespace m31::vm {
namespace {

class StandIn final : public HostObject {
 public:
  void retain() override {}
  void drop() override {}
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(HandleRole::fibril); }
};

// The streams of loops beyond so many keep the fibril where it is.
constinit std::array<StandIn, 16> stand_ins;

bool is_call_of(const code::FnCode& code, std::size_t pc, std::string_view native) {
  const code::Instruction& at = code.instructions[pc];
  return static_cast<code::Op>(at.op) == code::Op::native && code.call_sites[at.b].name == native;
}

// Codegen::gen_for_stream moves the register into the arguments of `stream.begin`, and later into those of
// `stream.next`, which is followed by the jump back to the body.
bool is_stream_of_loop(const code::FnCode& code, std::uint32_t pc, std::uint32_t reg) {
  const auto moves_it = [&](std::size_t at) {
    return static_cast<code::Op>(code.instructions[at].op) == code::Op::move && code.instructions[at].b == reg;
  };
  for (std::size_t at = pc; at-- > 1;) {
    if (is_call_of(code, at, "stream.begin") && moves_it(at - 1)) return true;
    if (at + 1 < pc && is_call_of(code, at, "stream.next") && moves_it(at - 2)) return false;
  }
  return false;
}

}  // namespace

bool is_reading_stream(const Fibril& fibril) {
  if (fibril.state == State::blocked && fibril.completed != Completion::none &&
      static_cast<code::Op>(fibril.pc->op) == code::Op::host && pending_type(fibril)->kind == types::TypeKind::stream)
    return true;
  bool is_reading = false;
  // The outermost native function decides, because the stages of its stream run above it.
  for_each_frame(fibril, [&](Slot*, const code::FnCode* code, std::uint32_t pc, bool) {
    if (static_cast<code::Op>(code->instructions[pc].op) == code::Op::native)
      is_reading = is_call_of(*code, pc, "stream.next");
  });
  return is_reading;
}

StreamsSetAside::StreamsSetAside(Fibril& fibril, bool is_wanted) : fibril_(fibril), others_(fibril.heap, 0) {
  if (!is_wanted) return;
  for_each_frame(fibril, [this](Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    for_each_live_reference(*code, pc, under_way, [&](std::uint32_t reg) {
      if (base[reg] && object(base[reg])->kind() == ObjectKind::handle && registers_.size() < stand_ins.size() &&
          is_stream_of_loop(*code, pc, reg))
        registers_.push_back(base + reg);
    });
  });
  if (empty()) return;
  others_.set(make_list(fibril.heap, true, registers_.size()));
  for (std::size_t i = 0; i < registers_.size(); ++i)
    list_append(fibril.heap, others_, make_handle(fibril.heap, &stand_ins.at(i)));
  swap_all();
}

void StreamsSetAside::swap_all() {
  for (std::size_t i = 0; i < registers_.size(); ++i) std::swap(*registers_[i], items_of(others_.get())[i]);
}

bool StreamsSetAside::leaves_stream() {
  std::vector<HostObject*> handles;
  const auto state = serialise_to_migrate(fibril_, handles, std::size_t{1} << 20);
  return !state && state.error() == Immobile::holds_stream;
}

// The frames of a stream's stages lie in the heap, so they are copied too.
void StreamsSetAside::give_back_to(Fibril& later) {
  if (empty()) return;
  const Slot streams = copy_to(later.heap, others_.get(), true);
  for (External* each = later.heap.externals; each; each = each->next) {
    auto* const handle = each->kind() == ObjectKind::handle ? static_cast<Handle*>(each) : nullptr;
    for (std::size_t i = 0; handle && i < registers_.size(); ++i) {
      if (handle->object != &stand_ins.at(i)) continue;
      const Handle& stream = *as<Handle>(list_at(streams, i));
      stream.object->retain();
      handle->object = stream.object;
      handle->word = stream.word;
      handle->header |= stream.header & flag_ref_items;
    }
  }
}

}  // namespace m31::vm
