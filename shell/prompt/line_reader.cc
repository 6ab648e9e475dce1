#include "shell/prompt/line_reader.h"

#include <poll.h>

namespace m31::shell {

bool Aside::comes_before(int in_fd) const {
  if (fd < 0) return false;
  pollfd both[] = {{in_fd, POLLIN, 0}, {fd, POLLIN, 0}};
  return ::poll(both, 2, -1) > 0 && both[1].revents != 0;
}

}  // namespace m31::shell
