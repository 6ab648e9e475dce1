// The jobs of m31-duck for Parquet files. Each follows the frames on its standard input (duck_frames.h) until they
// end, and reports failures on its standard output.
#pragma once

#include <optional>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {

void read_parquet_files(const std::optional<SelfConfinement>& confinement);
void write_parquet_files(const std::optional<SelfConfinement>& confinement);
void replay_delta_log(const std::optional<SelfConfinement>& confinement);

}  // namespace m31::duck
