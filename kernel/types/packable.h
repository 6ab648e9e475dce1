// The static types of the lists that may be packed (kernel/vm/packed_list.h).
#pragma once

#include <algorithm>

#include "kernel/types/type.h"

namespace m31::types {

// Its items are Anys, or records or tuples with an Any among their fields. Code for other lists pays nothing.
inline bool is_packable(const Type* list) {
  if (list->kind != TypeKind::list) return false;
  const Type* const item = list->args[0];
  if (item->kind != TypeKind::record && item->kind != TypeKind::tuple) return item->kind == TypeKind::any;
  return std::ranges::count(item->args, TypeKind::any, &Type::kind) > 0;
}

}  // namespace m31::types
