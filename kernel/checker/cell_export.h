// The bytes of what a cell is checked against, apart from the definitions and variables of its session.
#pragma once

#include <optional>

#include "kernel/checker/program.h"

namespace m31::types {

std::string encode_environment(const Environment& environment);
std::optional<Environment> decode_environment(std::string_view bytes);

}  // namespace m31::types
