// Checks `net.serve({price, alerts, fs}, port: 8031)`. The checker has to take the record apart, because an Any would
// hide the names and defaults of parameters, and doc comments. share/m31/net.m31 has the functions that it calls.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns null unless it is `net.serve`, or the library's `net._apply(f, arguments)`, which calls a published function
// with the arguments in a Map[String, Any].
Expr* call_net_word(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node);

// A server ends with its session, so a script whose last value is one would serve nothing.
void warn_of_abandoned_server(Inference& in, const Expr& body);

}  // namespace m31::types
