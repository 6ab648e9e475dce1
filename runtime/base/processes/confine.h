// What a helper process gives up before it reads a hostile byte: memory, time, files, processes, and every system
// call but those that move bytes and memory. One that is taken over has nothing to take.
#pragma once

#include <cstddef>

namespace m31::runtime {

enum class Confined { wholly, without_seccomp, orphaned };   // orphaned: not at all, for the parent has died already

// What a helper keeps.
struct Confinement {
  std::size_t memory_bytes_max = std::size_t{2} << 30;
  int lender = -1;             // It may receive one descriptor at a time from this socket, and read it. That descriptor is 0.
  unsigned accepted_max = 0;   // It may accept so many connections on the sockets that it has, but cannot make one.
  bool opens_files = false;    // It gets no seccomp filter.
};

bool has_seccomp();
// Once, before the first request. It dies with the thread that started it, unless `parent_pid` is 0.
Confined confine_process(int parent_pid, const Confinement& confinement);
// Before each request: the processor time that it may use.
void limit_processor_time(unsigned seconds);

}  // namespace m31::runtime
