// A path that DuckDB can write to without opening a file, and that acts as a pipe.
//
// DuckDB's C interface cannot add a file system. So this program defines the few functions of the C library with which
// DuckDB uses a file, and they pass on every other path and descriptor.
#pragma once

#include <set>
#include <string>

namespace m31::duck {

// Writing to this path sends `data` frames.
inline constexpr const char* virtual_output_path = "/m31-output";

// Returns the files that DuckDB has opened for reading since the last call.
std::set<std::string> take_read_paths();

}  // namespace m31::duck
