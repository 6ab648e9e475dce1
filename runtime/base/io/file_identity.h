// Distinguishes a file from one that has taken its place.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>

#include <cstdint>
#include <string_view>

namespace m31::runtime {

inline constexpr std::string_view table_was_replaced =
    "its table was saved again or removed while the flow was running; run the flow again";
inline constexpr std::uint64_t identity_of_missing_file = 1;

// The arguments are those of openat, and an empty path means `fd` itself. The result is never 0.
// A file system soon reuses the number of an inode, so the time of creation counts too. Where that is not known,
// as on NFS, the time of the last change is used instead, unless the file `may_grow`.
inline std::uint64_t file_identity(int fd, const char* path, bool may_grow) {
  struct statx status {};
  if (::statx(fd, path, AT_EMPTY_PATH, STATX_INO | STATX_BTIME | STATX_MTIME, &status) != 0)
    return identity_of_missing_file;
  const statx_timestamp time = (status.stx_mask & STATX_BTIME) != 0 ? status.stx_btime
                               : may_grow                           ? statx_timestamp{}
                                                                    : status.stx_mtime;
  const std::uint64_t time_ns = static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
  return (status.stx_ino * 0x9e3779b97f4a7c15 + time_ns) | std::uint64_t{1} << 63;
}

}  // namespace m31::runtime
