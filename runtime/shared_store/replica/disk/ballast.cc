#include "runtime/shared_store/replica/disk/ballast.h"

#include <fcntl.h>

#include "runtime/base/io/fd.h"

namespace m31::runtime::replication {

// A file system that cannot reserve room without writing it gets no ballast.
void Ballast::keep(std::uint64_t size_bytes, std::uint64_t free_bytes) {
  constexpr std::uint64_t free_per_byte = 4;
  if (free_bytes / free_per_byte < size_bytes || std::exchange(was_tried_, true)) return;
  const Fd file(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.is_open() && ::fallocate(file.get(), 0, 0, static_cast<off_t>(size_bytes)) != 0) ::unlink(path_.c_str());
}

bool Ballast::drop() {
  was_tried_ = false;
  return ::unlink(path_.c_str()) == 0;
}

}  // namespace m31::runtime::replication
