// Describes the groupings, sorts and joins of a program in the typed core, and records why one has to stay in memory.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Attaches the description to the call, and returns the call. `what.written` is a bare name, to which "(..)" is added
// unless it `is_complete`.
Expr* described(Inference& in, Expr* call, core::Operator what, bool is_complete = false);
void describe_written_call(Inference& in, Expr& call);  // It does nothing unless the call holds data.

// Returns the last such operator on the way to this value, also inside the program's functions, or else null.
core::Operator* operator_behind(const Expr& value);
// Records why that operator stays in memory, unless there is a reason already. Returns null.
Expr* declined(Inference& in, const Expr& value, std::string_view why);

}  // namespace m31::types
