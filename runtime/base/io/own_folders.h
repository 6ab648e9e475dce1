// The folders in which M31 keeps the files of its user. These functions create nothing.
#pragma once

#include <string>

namespace m31::runtime {

// These return $XDG_STATE_HOME/m31 and $XDG_DATA_HOME/m31, or an empty string if there is no home.
std::string state_directory();
std::string data_directory();
// Returns $XDG_RUNTIME_DIR/m31, or else /tmp/m31-UID.
std::string runtime_directory();

}  // namespace m31::runtime
