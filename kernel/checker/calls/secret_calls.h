// What the checker does for `sys.Secret`. The runtime keeps the value confined by itself
// (runtime/isolation/secrets/README.md), so these checks only give earlier and clearer errors.
#pragma once

#include <initializer_list>
#include <string>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns whether this function of `sys` can be called without the capability `sys`.
bool is_function_for_secrets(std::string_view name);

// Looks at a call of a library function whose overload has been chosen. It returns the whole call or an error, or null
// if the call is to be made as usual. In that case it may have converted an argument.
Expr* call_with_secrets(Inference& in, const Match& match, std::vector<Arg>& args, const syntax::Node& call,
                        syntax::Span name_span);

// Reports a value that holds a secret, and returns whether it did. `use` completes the words "cannot be".
bool refuse_secret(Inference& in, const Expr& value, syntax::Span span, std::string_view use);

// Returns what to write for the first of these values that holds a secret, or `otherwise` if none does.
std::string advice_for_secret(Inference& in, std::initializer_list<const Expr*> values, std::string otherwise = {});

Expr* refuse_interpolated_secret(Inference& in, const Expr& value, std::string advice = {});

}  // namespace m31::types
