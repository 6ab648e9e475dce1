#include "runtime/base/io/progress_line.h"

#include <sys/ioctl.h>

#include <algorithm>

#include "kernel/data/width.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t first_drawn_after_ns = 500'000'000, redrawn_after_ns = 100'000'000;
constexpr std::size_t usual_terminal_columns = 80;

}  // namespace

ProgressLine::ProgressLine(std::string title) : title_(std::move(title)), began_ns_(monotonic_ns()) {}

ProgressLine::~ProgressLine() {
  if (drawn_ns_ != 0) write_all(STDERR_FILENO, "\r\x1b[K");
}

void ProgressLine::show(std::uint64_t done_bytes, std::uint64_t total_bytes) {
  const std::uint64_t now_ns = monotonic_ns();
  if (now_ns < began_ns_ + first_drawn_after_ns || now_ns < drawn_ns_ + redrawn_after_ns) return;
  winsize size{};
  if (::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0) return;
  drawn_ns_ = now_ns;
  done_bytes = std::min(done_bytes, total_bytes);
  const std::string line = title_ + " " + progress_bar(done_bytes, total_bytes) +
                           progress_text(done_bytes, total_bytes, false, now_ns - began_ns_);
  const std::size_t columns = size.ws_col > 1 ? size.ws_col : usual_terminal_columns;
  write_all(STDERR_FILENO, "\r" + data::cut_to_width(line, columns - 1) + "\x1b[K");
}

}  // namespace m31::runtime
