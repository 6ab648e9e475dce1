// The code that a serialised fibril needs (serial_form.h).
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::vm {

// Returns the identities of the functions of its frames and closures. It only reads the beginning of the state.
std::vector<std::string> identities_in_state(std::string_view state);

}  // namespace m31::vm
