// Recognises commands that succeed in a jail with a misleading result, because they look for other processes.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

// Returns the warning for a command that runs in a jail, or an empty string.
std::string jail_notice(std::string_view command);

}  // namespace m31::runtime
