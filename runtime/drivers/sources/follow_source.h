// The source behind `files(pattern, follow: True)`. It never ends by itself. Any thread may call this.
#pragma once

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

struct FollowRequest {
  std::vector<std::string> patterns;
  std::optional<std::uint64_t> last_lines;
  std::function<void(std::string)> warn;  // It is only called before `opened`.
};

void open_followed_files(IoThread& io, FollowRequest request, const FlowOpened& opened);

}  // namespace m31::runtime
