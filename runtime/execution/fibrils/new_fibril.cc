#include "runtime/execution/fibrils/new_fibril.h"

#include <algorithm>

#include "kernel/types/core.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/isolation/recording/function_names.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

Unborn::~Unborn() {
  if (is_born_) return;
  if (vm) vm::destroy(vm);
  session_.fibrils.fetch_sub(1, std::memory_order_relaxed);   // never the last: who makes it lives
  if (sandbox_) sandbox_->refund(Resource::fibrils, 1);
}

void decide_whether_awaited(FibrilRecord& child, const FibrilRecord& parent) {
  const auto is_visible = [](std::string_view effect) { return effect != "clock" && effect != "random"; };
  child.is_awaited = parent.is_awaited || (child.is_unwatched && !parent.sandbox && std::ranges::any_of(child.instance->effects, is_visible) &&
                                           fibril_name_for(*child.instance) != "<library>");
  if (child.is_awaited) child.part->session->has_awaited_fibrils.store(true, std::memory_order_relaxed);
}

const code::FnCode* code_of(vm::Slot closure) { return static_cast<const code::FnCode*>(vm::as<vm::Closure>(closure)->code); }

void give_argument(vm::Fibril& child, std::uint32_t index, vm::Slot value, bool is_ref) {
  const vm::Slot copy = copy_across(vm::heap_of(child), value, is_ref);
  vm::argument_slots(child)[index] = copy;
}

void give_captures(vm::Fibril& child, vm::Slot closure) {
  const code::FnCode& code = *code_of(closure);
  const std::uint32_t first = vm::wide_words(code.capture_count);
  for (std::uint32_t i = 0; i < code.capture_count; ++i) {
    const std::uint32_t at = code.parameter_count + i;
    give_argument(child, at, vm::as<vm::Closure>(closure)->captures[first + i], code.instance->locals[at].type->is_ref);
  }
}

}  // namespace m31::runtime
