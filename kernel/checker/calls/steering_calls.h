// The functions of `sys` for steering whose arguments the library cannot check by itself.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// `sys.slice` takes `nodes` and the limits of a sandbox, as named arguments or as one record literal.
Expr* call_slice(Inference& in, std::vector<Arg>& args, const syntax::Node& call);

// Gives the function of `sys.resident` the type that it declares, from which the types of the messages follow.
// Returns false after an error.
bool type_resident_function(Inference& in, std::vector<Arg>& args);
bool type_service_function(Inference& in, std::vector<Arg>& args);  // It does the same for `net.service`.
// Refuses a call of `sys.resident` or `sys.on` whose messages or result could not pass between two processes.
Expr* check_remote_values(Inference& in, std::string_view function, Expr* call);

}  // namespace m31::types
