// The errors of commands such as `cd folder` and `:bench e`. A command runs as a call into the library, but the user
// wrote neither the call nor the library, so its errors show only what was typed and the user's own functions.
#pragma once

#include "runtime/session.h"

namespace m31::runtime {

// `code` is what expand_line has made of `typed`. Changes only the errors and warnings of a command.
void quote_as_typed(Event& event, std::string_view typed, std::string_view code);

}  // namespace m31::runtime
