// After `:enter box, variables: False`, a cell can neither read the session's variables nor replace its definitions.
#pragma once

#include <optional>
#include <span>

#include "kernel/checker/program.h"

namespace m31::types {

// `read` includes the variables that the cell reads through the functions that it calls.
std::optional<syntax::Diagnostic> use_of_hidden_name(const Environment& environment,
                                                     std::span<const std::string_view> read,
                                                     std::span<const std::string_view> replaced,
                                                     const syntax::Node& cell, const syntax::SourcePtr& source);

}  // namespace m31::types
