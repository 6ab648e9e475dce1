// The environment of an m31-duck outside the jail. It only has what is needed to find DuckDB, and so no credentials.
#pragma once

#include <string>
#include <vector>

#include "runtime/base/processes/spawn_process.h"

namespace m31::runtime {

inline std::vector<std::string> environment_for_decoder() {
  std::vector<std::string> variables = own_environment();
  std::erase_if(variables, [](const std::string& each) {
    return !each.starts_with("M31_DUCKDB=") && !each.starts_with("HOME=") && !each.starts_with("LD_LIBRARY_PATH=");
  });
  return variables;
}

}  // namespace m31::runtime
