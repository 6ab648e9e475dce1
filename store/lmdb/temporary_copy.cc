#include "store/lmdb/temporary_copy.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace m31::store {
namespace {

// Equal twice, so that no write went on meanwhile.
bool read_copy_head(int fd, std::string& head) {
  constexpr int attempts_max = 100;
  const auto read_once = [&](std::string& to) {
    return pread(fd, to.data(), to.size(), 0) == static_cast<ssize_t>(to.size());
  };
  std::string again(head.size(), '\0');
  for (int attempt = 0; attempt < attempts_max; ++attempt)
    if (!read_once(head) || !read_once(again) || head == again) break;
  return head == again;
}

int copy(int from, int to, std::size_t head_bytes) {
  std::string head(head_bytes, '\0');
  if (!read_copy_head(from, head)) return EIO;
  if (write(to, head.data(), head.size()) != static_cast<ssize_t>(head.size())) return errno ? errno : ENOSPC;
  auto at = static_cast<off_t>(head_bytes);
  for (;;) {
    constexpr std::size_t step_bytes = std::size_t{64} << 20;
    const ssize_t copied = sendfile(to, from, &at, step_bytes);
    if (copied == 0) return 0;
    if (copied < 0 && errno != EINTR) return errno;
  }
}

}  // namespace

int copy_to_temporary(const std::string& from, std::size_t head_bytes, std::string& path) {
  const int source = ::open(from.c_str(), O_RDONLY | O_CLOEXEC);
  if (source < 0) return errno;
  const char* folder = std::getenv("TMPDIR");
  path = std::string(folder && *folder == '/' ? folder : "/tmp") + "/m31-store-XXXXXX";
  const int target = mkostemp(path.data(), O_CLOEXEC);
  int code = target < 0 ? errno : 0;
  if (code == 0) {
    errno = 0;
    code = copy(source, target, head_bytes);
    close(target);
    if (code) unlink(path.c_str());
  }
  close(source);
  return code;
}

}  // namespace m31::store
