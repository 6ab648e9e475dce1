// Paths that DuckDB can use without opening a file. At one it finds a FetchedFile, and another acts as a pipe.
//
// DuckDB's C interface cannot add a file system. So this program defines the few functions of the C library with which
// DuckDB uses a file, and they pass on every other path and descriptor. A DuckDB that called other functions would
// report a missing file. A sparse file would instead return zeros for bytes that we had not expected to be read.
#pragma once

#include <memory>

#include "runtime/sidecars/plugins/duck/fetched_file.h"

namespace m31::duck {

inline constexpr const char* virtual_path = "/m31-fetched.parquet";
void put_at_virtual_path(std::shared_ptr<FetchedFile> file);  // It replaces the last one, and may be null.

// Writing to this path sends `data` frames.
inline constexpr const char* virtual_output_path = "/m31-output";

}  // namespace m31::duck
