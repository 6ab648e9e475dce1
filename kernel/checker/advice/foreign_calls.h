// Applies the table of habits (habits.def) to calls that are errors, so that the advice uses the call's own arguments.
// Each function that returns an Expr has reported an error, or returns null if the table has nothing for the call.
#pragma once

#include "kernel/checker/advice/habits.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

struct ForeignCall {
  std::string name;  // "ord" or "os.path.join"
  const std::vector<Arg>& args;
  const syntax::Node& node;
  syntax::Span at;  // where the error is reported
  std::string message;
};

// Uses only a rewrite whose arguments fit. REQUIRES: the arguments have been inferred.
Expr* rewrite_call(Inference& in, const ForeignCall& call);
// Uses a rewrite that fits, or else general advice, unless the function only has another name here.
Expr* advise_on_call(Inference& in, const ForeignCall& call);
// Handles `math.pi`, for a member expression that is an error.
Expr* rewrite_constant(Inference& in, const syntax::Node& member);
// Handles `xs = append(xs, x)`. REQUIRES: `type`, which is that of `value`, does not fit the target.
Expr* assigned_change(Inference& in, syntax::Span target, const syntax::Node& value, const Type* type);

// Warns about `t.format("2006-01-02")`, which returns the layout itself.
void warn_of_go_layout(Inference& in, std::string_view method, const Type* receiver, const std::vector<Arg>& rest);

// Returns the function that `receiver.name(..)` probably means, or an empty string.
std::string nearest_method(Inference& in, std::string_view name, const Type* receiver);
// Returns the variables and functions in scope that the program defines.
std::vector<std::string> own_names(Inference& in);

// Returns "os.path" for that expression. Returns an empty string unless it consists of names, and the program defines
// nothing with the first of them.
std::string foreign_prefix(Inference& in, const syntax::Node& node);
// Returns the library function that takes the place of `name` with the same arguments, or an empty string.
std::string library_function_for(Inference& in, std::string_view name);

}  // namespace m31::types
