// How much memory there is for this process: what the machine has left, and the memory limits of the control groups
// around it (a container's, a service's). Linux gives out more than it has, and ends a process when it finds out; so
// whoever takes much asks before.
#pragma once

#include <cstddef>

namespace m31::runtime {

// Whether `bytes` more can be used. True where nothing is known. Takes some tens of microseconds. Thread: any.
bool has_free_memory(std::size_t bytes);
// Returns the most for which that holds.
std::size_t free_memory_bytes();
// Returns how much one sort, grouping or join may take before it uses the disk.
std::size_t share_of_free_memory();
// Returns whether this process could grow to twice its size.
bool has_spare_memory();
// From now on it is this process that may have so much in all, whatever the machine has left, unless it
// `heeds_machine`.
void limit_memory(std::size_t bytes_max, bool heeds_machine = false);

// malloc keeps much of what is freed. This returns it to the system, but only after the process has grown by more than
// `kept_bytes` explain, because that takes milliseconds.
class MemoryTrimmer {
 public:
  void trim_if_grown(std::size_t kept_bytes);

 private:
  std::ptrdiff_t unexplained_bytes_ = 0;
};

}  // namespace m31::runtime
