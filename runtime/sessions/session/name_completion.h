// Completes the names and labels of nodes, and URIs, from what this process already knows. No agent is asked.
//
// Thread: any.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/execution/inspect/session_gate.h"

namespace m31::runtime {

class Node;

// `before` is the text up to a string, without its opening quote. The string is an argument of `callee`.
bool takes_node_name(std::string_view before, std::string_view callee);
bool takes_uri(std::string_view callee);

std::vector<std::string> node_names_and_labels(Node& node);
// Returns the URIs of fibrils and nodes that may follow `typed`, or else the first parts of all URIs.
std::vector<std::string> session_uris(Node& node, SessionGate& gate, const std::string& typed);

}  // namespace m31::runtime
