#include "shell/top/full_screen.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>

#include "kernel/data/width.h"
#include "shell/editor/keys.h"
#include "shell/raw_mode.h"

namespace m31::shell {
namespace {

using runtime::top::Line;
using FrameClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds frame_time{1000}, escape_time{30};

volatile std::sig_atomic_t is_terminated = 0;

runtime::top::Area terminal_area() {
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;
  return is_known ? runtime::top::Area{size.ws_col, size.ws_row} : runtime::top::Area{80, 24};
}

std::string_view style_of(Line::Role role) {
  const char* const no_color = std::getenv("NO_COLOR");
  switch (role) {
    case Line::Role::headline:
      return "\x1b[1m";
    case Line::Role::note:
      return no_color && *no_color ? "\x1b[1m" : "\x1b[33m";
    case Line::Role::heads:
      return "\x1b[2m";
    case Line::Role::selected:
      return "\x1b[7m";
    case Line::Role::plain:
      break;
  }
  return {};
}

// Each line overwrites the old one, because clearing the screen first would flicker.
void draw(const Viewer& viewer, Output& out) {
  const runtime::top::Area area = terminal_area();
  std::size_t row = 0;
  for (const Line& line : viewer.lines(area)) {
    out.write("\x1b[" + std::to_string(++row) + ";1H");
    out.write(style_of(line.role));
    out.write(line.text);
    const std::size_t rest = area.columns - std::min(area.columns, data::display_width(line.text));
    if (line.role == Line::Role::selected) out.write(std::string(rest, ' '));
    // In the last column, erasing would remove the last character.
    out.write(rest > 0 && line.role != Line::Role::selected ? "\x1b[m\x1b[K" : "\x1b[m");
  }
  out.flush();
}

// Returns false if the terminal is gone.
bool await_keys(KeyDecoder& keys, const RawMode& raw, FrameClock::duration at_most, bool& has_rested) {
  const auto ns = std::max<std::int64_t>(std::chrono::nanoseconds(at_most).count(), 0);
  const timespec timeout{ns / 1'000'000'000, ns % 1'000'000'000};
  pollfd input{STDIN_FILENO, POLLIN, 0};
  const int ready = ::ppoll(&input, 1, &timeout, &raw.unblocked);
  has_rested = ready == 0;
  if (ready <= 0) return true;
  char bytes[256];
  const ssize_t count = ::read(STDIN_FILENO, bytes, sizeof bytes);
  if (count > 0) keys.feed({bytes, static_cast<std::size_t>(count)});
  return count > 0 || (count < 0 && errno == EINTR);
}

}  // namespace

void show_on_full_screen(Viewer& viewer) {
  std::signal(SIGTERM, [](int) { is_terminated = 1; });
  Output out(STDOUT_FILENO);
  const RawMode raw(out);
  out.write("\x1b[?1049h\x1b[?25l");
  KeyDecoder keys;
  for (auto next_frame = FrameClock::now() + frame_time; !viewer.is_over() && !is_terminated;) {
    draw(viewer, out);
    bool has_rested = false;
    if (!await_keys(keys, raw, keys.has_begun() ? escape_time : next_frame - FrameClock::now(), has_rested)) break;
    while (const std::optional<Key> key = viewer.is_over() ? std::nullopt : keys.next(has_rested))
      if (key->kind != Key::Kind::paste) viewer.press(key->text);
    if (FrameClock::now() < next_frame || viewer.is_over()) continue;
    viewer.refresh();
    next_frame = FrameClock::now() + frame_time;
  }
  out.write("\x1b[?25h\x1b[?1049l");
}

}  // namespace m31::shell
