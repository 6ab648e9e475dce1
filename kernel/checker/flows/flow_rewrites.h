// The rules for arguments and for the program's functions that read_once.h and grouped_flows.h share.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the name of the library's function or of the native function that this calls, or "".
std::string_view called_name(const Expr& call);
// This is the same, but a native function for lists has the name of its overload for streams.
std::string_view list_function_of(const Expr& call);
bool is_stage_of_list(const Expr& call);  // That overload would return the same items.

// Such an argument can be evaluated earlier, or twice.
bool is_plain_argument(const Expr& argument);
bool has_any_effect(Inference& in, const Expr& argument);
// Returns two expressions with its value. The first evaluates it, and the second only reads the result.
std::pair<Expr*, Expr*> evaluated_once(Inference& in, const Expr& argument);
// Calls a function whose first argument has stages that have not run yet. If another argument raises an error, it is
// passed to `finisher` first, because the errors and warnings of those stages come earlier.
Expr* call_after_stages(Inference& in, std::string_view function, std::vector<Expr*> values, std::string_view finisher,
                        const core::Operator& what, syntax::Span span);

// Returns a copy of a block whose last value is rewritten, or null. That value may follow `return`.
Expr* with_last_value(Inference& in, const Expr& block, const ResultRewrite& rewrite);
// Returns whether this calls a function of the program whose result comes from a grouping or a sort.
bool returns_held_data(Inference& in, const Expr& call);
// Returns the same call of a second instance, whose result is rewritten if that is possible.
Expr* call_with_result(Inference& in, const Expr& call, const std::string& form, const ResultRewrite& rewrite);

}  // namespace m31::types
