// What the checker takes from the store: the shapes of its spaces, and the modules that are stored in it.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "kernel/checker/program.h"
#include "runtime/session.h"
#include "runtime/sessions/session/module_files.h"

namespace m31::runtime {

class Node;

// Opens the store if necessary. The error is the reason why its spaces could not be listed.
std::expected<std::vector<types::SpaceShape>, std::string> shapes_of_spaces(Node& node);

// Returns null if the session may not use the store. A module that cannot be read counts as missing.
ModuleFiles::ReadStored stored_modules(Node& node, const SessionOptions& options);

}  // namespace m31::runtime
