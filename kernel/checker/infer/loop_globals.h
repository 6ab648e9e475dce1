// A cell may give a variable of an earlier cell another type. If a loop reads the variable before it assigns it, the
// same code reads the old value and then the new one, so both have to have one type.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the type that the variable gets from an assignment of `given` in the loop that begins at `loop_begin`. If the
// old type cannot hold that, the next round widens the variable, to Any if need be (widening.h).
const Type* type_assigned_in_loop(Inference& in, std::string_view name, const Type* given, std::uint32_t loop_begin,
                                  syntax::Span assignment);

}  // namespace m31::types
