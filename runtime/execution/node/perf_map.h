// With M31_JIT=perf, compiled functions get their names in /tmp/perf-PID.map, where `perf report` looks for them.
#pragma once

namespace m31::runtime {

void write_perf_map_if_asked();

}  // namespace m31::runtime
