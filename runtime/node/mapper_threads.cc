#include "runtime/node/mapper_threads.h"

#include <pthread.h>

#include <algorithm>
#include <cstdlib>

#include "runtime/node/free_memory.h"

namespace m31::runtime {
namespace {

#ifdef M31_TORMENT
constexpr std::size_t default_forced_bytes = 5;
#else
constexpr std::size_t default_forced_bytes = 0;
#endif

std::size_t forced_bytes_of_environment() {
  const char* const set = std::getenv("M31_SPLIT_BYTES");
  return set ? std::min<std::size_t>(std::strtoull(set, nullptr, 10), std::size_t{1} << 30) : default_forced_bytes;
}

}  // namespace

MapperThreads::MapperThreads(unsigned count)
    : count_(count), forced_split_bytes_(forced_bytes_of_environment()), pool_(count) {}

void MapperThreads::submit(std::function<void()> job) {
  pool_.submit([job = std::move(job)] {
    // The name tells these threads from the others in `top -H` and in the benchmark.
    [[maybe_unused]] static thread_local const int named = pthread_setname_np(pthread_self(), "m31-mapper");
    job();
  });
}

bool MapperThreads::has_free_memory(std::size_t bytes) const { return runtime::has_free_memory(bytes); }

}  // namespace m31::runtime
