#include "runtime/sidecars/plugins/duck/frame_io.h"

#include <unistd.h>

#include <cstdio>
#include <mutex>

namespace m31::duck {

std::optional<Frame> next_frame() {
  char head[runtime::duck_frame_head_bytes];
  if (std::fread(head, sizeof head, 1, stdin) != 1) return std::nullopt;
  Frame frame{static_cast<DuckFrame>(head[0]), std::string(runtime::duck_frame_size(head), '\0')};
  if (std::fread(frame.contents.data(), 1, frame.contents.size(), stdin) != frame.contents.size()) return std::nullopt;
  return frame;
}

void send(std::string_view bytes) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  if (!runtime::write_all(STDOUT_FILENO, bytes)) ::_exit(1);
}

std::optional<std::string> next_data() {
  std::optional<Frame> frame = next_frame();
  if (!frame || frame->tag != DuckFrame::data) return std::nullopt;
  return std::move(frame->contents);
}

}  // namespace m31::duck
