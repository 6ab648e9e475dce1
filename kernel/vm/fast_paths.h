// The common case of some instructions, which machine code tries before a step (step.h). A fast path neither collects
// nor raises nor takes fuel, so it needs none of a step's bookkeeping.
#pragma once

#include "kernel/vm/layout.h"
#include "kernel/vm/native.h"
#include "kernel/vm/step.h"

namespace m31::vm {

// A FastPath returns the distance to the next instruction. For a case that it does not handle, it changes nothing and
// returns 0. For a native function, it is passed the result's register and the first three arguments. If there are
// more, the third is replaced by its address. For any other instruction, it is passed register a and the values of b
// and c.
FastPath fast_path_for(const code::FnCode& code, std::uint32_t pc);  // null: there is none

// Returns whether so many bytes can be allocated without a collection.
inline bool has_room([[maybe_unused]] const Heap& heap, [[maybe_unused]] std::size_t bytes) {
#ifdef M31_TORMENT
  return false;  // each allocation collects
#else
  return static_cast<std::size_t>(heap.limit - heap.bump) >= bytes;
#endif
}

template <FastPath path>
FastPath for_all_types(std::span<const types::Type* const>) {
  return path;
}

// A function of one or two arguments that neither allocates nor fails is its own fast path.
template <Slot (*compute)(Slot, Slot)>
std::int64_t quick_path(Stepper&, Slot& result, Slot first, Slot second, Slot) noexcept {
  result = compute(first, second);
  return 1;
}
template <Slot (*compute)(Slot, Slot)>
constexpr NativeEntry quick_entry(std::string_view name) {
  constexpr NativeFunction native = [](NativeCall& call) {
    return done(call, compute(call.args[0], call.arg_count > 1 ? call.args[1] : 0));
  };
  return {.name = name, .function = native, .fast_path = for_all_types<quick_path<compute>>};
}

}  // namespace m31::vm
