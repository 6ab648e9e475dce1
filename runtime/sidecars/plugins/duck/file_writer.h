// The job with which m31-duck writes Parquet files. It follows the frames on its standard input (duck_frames.h) until
// they end, and reports failures on its standard output.
#pragma once

#include <optional>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {

void write_parquet_files(const std::optional<SelfConfinement>& confinement);

}  // namespace m31::duck
