// What two programs must have in common to run each other's fibrils: a hash of the sources of the nucleus, the standard
// library and the protocol, and of the packed time zones. Written by build_id.cmake.
#pragma once

#include <string_view>

namespace m31::runtime {

std::string_view build_id();  // "0.1.0-3f9a1c07d2b4"

}  // namespace m31::runtime
