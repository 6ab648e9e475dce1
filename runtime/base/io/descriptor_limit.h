// The limit on open descriptors, which is often 1024 although far more are allowed.
#pragma once

#include <sys/resource.h>

#include <algorithm>
#include <cstddef>

namespace m31::runtime {

// Makes room for so many descriptors beside the usual ones, as far as the hard limit allows. Programs that are started
// later inherit the limit, and some of them rely on a small one, so it is only raised when that is needed.
inline void raise_descriptor_limit(std::size_t count) {
  constexpr std::size_t usual_count = 512;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= usual_count + count) return;
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, 2 * (usual_count + count));
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace m31::runtime
