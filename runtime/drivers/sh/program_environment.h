// The environment variables of an external program. Any thread may call these functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/drivers/program_options.h"

namespace m31::runtime {

// Linux accepts 128 KiB for a name and its value together.
inline constexpr std::size_t variable_bytes_max = std::size_t{127} << 10, variables_bytes_max = std::size_t{1} << 20;

// /bin/sh would drop a variable with any other name.
bool is_variable_name(std::string_view name);
std::string about_variable_name(std::string_view wrong_name);
bool is_variable_value(std::string_view value);

// Returns the visible variables of this process with the changes of `options`, each as NAME=VALUE. A program in a
// sandbox only inherits those that it needs to find its files and to choose its language.
std::vector<std::string> environment_for(const ProgramOptions& options, bool is_for_jail, bool is_in_sandbox);

}  // namespace m31::runtime
