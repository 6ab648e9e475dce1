// The last message of a fibril to its parent, which is its result.
#pragma once

#include <optional>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

// Returns nothing if the function has no result. It may collect. REQUIRES: the fibril has returned from `function`.
inline std::optional<vm::Slot> exit_message_of(vm::Fibril& fibril, const core::FnInstance& function) {
  const types::Type* const type = function.result;
  if (type->kind == types::TypeKind::none || type->kind == types::TypeKind::never) return std::nullopt;
  const vm::Slot value = vm::unpacked_result(fibril);
  if (type->kind == types::TypeKind::any || type->kind == types::TypeKind::union_) return value;
  // A channel that carries more than the result's type carries boxes.
  return function.out == type ? value : vm::make_box(vm::heap_of(fibril), type->id, value, type->is_ref);
}

}  // namespace m31::runtime
