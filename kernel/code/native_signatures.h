// The signatures of the natives and host operations whose calls the checker builds itself. A call of one that the
// library declares carries the declared parameter types instead, as a tuple in `Expr::tested`. Never stands there for a
// parameter that takes any type.
#pragma once

#include <string_view>

#include "kernel/types/core.h"

namespace m31::code {

// Returns an empty string for an operation that takes operands of any type, or that only rewrites of the core use.
std::string_view signature_of_native(std::string_view name);

// A signature looks like "List[T] T -> None". A single letter stands for one type throughout, and `_` for any type.
bool has_signature(const core::Expr& call, std::string_view signature);

}  // namespace m31::code
