#include "runtime/sidecars/plugins/duck/frame_io.h"

#include <unistd.h>

#include <cstdio>
#include <deque>
#include <mutex>

namespace m31::duck {
namespace {

std::deque<Frame>& passed_frames() {
  static std::deque<Frame> frames;
  return frames;
}

std::optional<Frame> read_frame() {
  char head[runtime::duck_frame_head_bytes];
  if (std::fread(head, sizeof head, 1, stdin) != 1) return std::nullopt;
  Frame frame{static_cast<DuckFrame>(head[0]), std::string(runtime::duck_frame_size(head), '\0')};
  if (std::fread(frame.contents.data(), 1, frame.contents.size(), stdin) != frame.contents.size()) return std::nullopt;
  return frame;
}

}  // namespace

std::optional<Frame> next_frame() {
  if (passed_frames().empty()) return read_frame();
  Frame frame = std::move(passed_frames().front());
  passed_frames().pop_front();
  return frame;
}

std::optional<std::string> next_reply() {
  for (std::optional<Frame> frame; (frame = read_frame()) && frame->tag != DuckFrame::stop;) {
    if (frame->tag == DuckFrame::bytes) return std::move(frame->contents);
    passed_frames().push_back(std::move(*frame));
  }
  return std::nullopt;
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
