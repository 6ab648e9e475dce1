#include "runtime/sidecars/plugins/duck/frame_io.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>

namespace m31::duck {

std::optional<Frame> next_frame() {
  char head[runtime::duck_frame_head_bytes];
  if (std::fread(head, sizeof head, 1, stdin) != 1) return std::nullopt;
  Frame frame{static_cast<DuckFrame>(head[0]), std::string(runtime::duck_frame_size(head), '\0')};
  if (std::fread(frame.contents.data(), 1, frame.contents.size(), stdin) != frame.contents.size()) return std::nullopt;
  return frame;
}

void send(std::string_view bytes) {
  if (!runtime::write_all(STDOUT_FILENO, bytes)) ::_exit(1);
}

int copy_data_to(const Fd& file) {
  for (std::optional<Frame> frame; (frame = next_frame()) && frame->tag == DuckFrame::data;)
    if (!runtime::write_all(file.get(), frame->contents)) return errno;
  return 0;
}

}  // namespace m31::duck
