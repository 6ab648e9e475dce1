// What two programs must have in common to run each other's fibrils: a hash of all sources of the product and of the
// packed time zones. build_id.cmake writes its definition.
#pragma once

#include <string_view>

namespace m31::runtime {

std::string_view build_id();  // "0.4.0-3f9a1c07d2b4"

}  // namespace m31::runtime
