// Which host calls of a fibril a worker makes itself. Each level includes those before it.
#pragma once

#include <cstdint>

namespace m31::runtime {

enum class WorkerCalls : std::uint8_t { none, clock_and_random, writes, empty_flush, last = empty_flush };

}  // namespace m31::runtime
