// Keeps zeros written past the last page of data.mdb while it grows by small commits. A sync then has only data to
// write; for a file that grew, it also waits for the file system to record the new size and blocks. fallocate does
// not help: the first write to such a block changes metadata, too.
#pragma once

#include <cstddef>

namespace m31::store {

inline constexpr std::size_t preallocated_bytes_max = std::size_t{2} << 20;

// Zeros that are written ahead only save time, so they must not take the last room on the disk that holds the file.
bool has_room_to_preallocate(int fd);

class Preallocation {
 public:
  // `used_bytes`: of the pages that are committed. A failure is left for the commit to meet and report.
  // REQUIRES: the caller holds the write lock, so that nobody else writes past the end of the file.
  void before_commit(int fd, std::size_t used_bytes);

 private:
  std::size_t used_before_ = 0;  // at the last call; 0: there was none
};

}  // namespace m31::store
