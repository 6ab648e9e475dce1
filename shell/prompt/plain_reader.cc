#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "runtime/base/io/fd.h"
#include "runtime/base/processes/blocked_signals.h"
#include "shell/prompt/cell_reader.h"
#include "shell/prompt/language.h"

namespace m31::shell {

namespace {

class PlainReader : public CellReader {
 public:
  explicit PlainReader(Aside aside) : aside_(std::move(aside)) {}

  Got read(const std::string& prompt, const std::string&, std::string& cell) override {
    if (!cell.empty()) {
      cell += '\n';
      return put(prompt + cell) ? Got::cell : Got::end;
    }
    do {
      // Ctrl-D drops an unfinished cell, as Ctrl-C does.
      if (const Got got = add_line(cell.empty() ? prompt : "...> ", cell); got != Got::cell)
        return cell.empty() ? got : Got::cancelled;
    } while (!is_whole_cell(cell));
    return Got::cell;
  }

 private:
  static bool put(std::string_view text) { return ::write(STDOUT_FILENO, text.data(), text.size()) >= 0; }

  Got add_line(std::string_view prompt, std::string& cell) {
    // Ctrl-C makes a descriptor readable. A handler would interrupt `poll` only if the signal came during that call,
    // which is rare when fibrils print all the time.
    const sigset_t signals = runtime::signal_set({SIGINT});
    const runtime::BlockedSignals blocked(signals);
    const runtime::Fd interrupts(::signalfd(-1, &signals, SFD_CLOEXEC));
    if (!put(prompt)) return Got::end;
    while (!pending_.contains('\n')) {
      pollfd sources[] = {{STDIN_FILENO, POLLIN, 0}, {aside_.fd, POLLIN, 0}, {interrupts.get(), POLLIN, 0}};
      const bool is_ready = ::poll(sources, 3, -1) > 0;
      if (is_ready && sources[2].revents) {
        pending_.clear();
        return Got::cancelled;
      }
      if (is_ready && sources[1].revents) {
        put("\n");
        aside_.show();
        if (!put(prompt)) return Got::end;
        if (!sources[0].revents) continue;
      }
      char bytes[4096];
      const ssize_t size = is_ready ? ::read(STDIN_FILENO, bytes, sizeof bytes) : -1;
      if (size < 0 && errno == EINTR) {
        pending_.clear();
        return Got::cancelled;
      }
      if (size <= 0 && pending_.empty()) return Got::end;
      pending_ += size > 0 ? std::string_view(bytes, size) : "\n";
    }
    const std::size_t end = pending_.find('\n') + 1;
    cell.append(pending_, 0, end);
    pending_.erase(0, end);
    return Got::cell;
  }

  const Aside aside_;
  std::string pending_;
};

}  // namespace

std::unique_ptr<CellReader> make_plain_reader(Aside aside) { return std::make_unique<PlainReader>(std::move(aside)); }

}  // namespace m31::shell
