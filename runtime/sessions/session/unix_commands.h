// Finds the commands for a Unix shell in typed lines, such as `x = !ls`, and turns them into calls.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace m31::runtime {

using IsOwnName = std::function<bool(std::string_view)>;  // of the session

// Returns a string literal for `Code`. A `\(x)` stays a hole, unless the shell's own `\)` closes it.
std::string command_literal(std::string_view command);

// Returns the line with a call in place of each command, or nothing if it has none.
std::optional<std::string> with_unix_commands(std::string_view line, bool has_terminal, const IsOwnName& is_own);

}  // namespace m31::runtime
