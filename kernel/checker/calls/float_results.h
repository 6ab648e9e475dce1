// `median` and its like return an Any for cells, because the result is None if every cell is missing. A collection of
// such results is accepted, with a check, where a collection of Floats is required.
#pragma once

#include <algorithm>

#include "kernel/types/type.h"

namespace m31::types {

// Returns whether `to` is `from` with Float in the place of at least one Any inside it.
inline bool has_floats_for_any(const Type* from, const Type* to, bool is_inside = false) {
  if (from->kind == TypeKind::any) return is_inside && without_none(to)->kind == TypeKind::float_;
  const bool has_parts = from->kind == TypeKind::list || from->kind == TypeKind::map || from->kind == TypeKind::tuple ||
                         from->kind == TypeKind::record;
  if (from == to || !has_parts || from->kind != to->kind || from->args.size() != to->args.size() ||
      !std::ranges::equal(from->names, to->names))
    return false;
  return std::ranges::equal(from->args, to->args,
                            [](const Type* a, const Type* b) { return a == b || has_floats_for_any(a, b, true); });
}

}  // namespace m31::types
