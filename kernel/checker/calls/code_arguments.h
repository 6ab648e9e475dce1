// The arguments that are commands, queries, pages or URLs, and the errors for those that cannot be made safe.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Converts the arguments that every overload takes as `Code`. That has to come before anything copies them to
// variables, which hides how they were written. Returns false if it has reported an error.
bool convert_code_arguments(Inference& in, const Callable& callable, std::vector<Arg>& args);

// Does the same for a function value, whose arguments reach the new fibril as values.
bool convert_for_spawn(Inference& in, const Type* function, std::vector<Arg>& args);

// Converts the remaining ones for the chosen overload, checks the places of their holes, and encodes the values in a
// URL. Returns false if it has reported an error.
bool prepare_code_arguments(Inference& in, const Match& match, std::vector<Arg>& args);

// Encodes the values in a string that is assigned to a variable, if the same function or cell uses that as a URL.
Expr* with_encoded_url(Inference& in, std::string_view variable, Expr* value, const Type* declared);

// Reports that a computed value is not `Code`. Its `node` may be null.
Expr* refuse_as_code(Inference& in, const Expr& value, const syntax::Node* node, syntax::Span span);

}  // namespace m31::types
