// The driver `stdin`: asks whoever sits at the terminal for a line. The question goes to the terminal, to standard error where the
// output goes down a pipe. It reads no byte behind the line's end, for that is the stream `stdin`'s.
#include <errno.h>
#include <sys/epoll.h>
#include <termios.h>
#include <unistd.h>

#include "runtime/base/io/terminal_filter.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"

namespace m31::runtime {
namespace {

constexpr std::size_t line_bytes_max = std::size_t{1} << 20;

// While it lives nothing that is typed is seen.
class NoEcho {
 public:
  NoEcho() {
    if (tcgetattr(0, &before_) != 0) return;
    termios without = before_;
    without.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    without.c_lflag |= ECHONL;
    is_set_ = tcsetattr(0, TCSAFLUSH, &without) == 0;
  }
  ~NoEcho() {
    if (is_set_) tcsetattr(0, TCSAFLUSH, &before_);
  }
  NoEcho(const NoEcho&) = delete;

 private:
  termios before_{};
  bool is_set_ = false;
};

struct AskDriver {
  static Reply perform(NativeFibril& self, const Call& call) {
    const bool is_secret = call.operation == "stdin.secret";
    if (call.args.size() != 1 || call.args[0].kind != data::DatumKind::text || (!is_secret && call.operation != "stdin.ask"))
      return std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation of stdin with these arguments"});
    const int to = ::isatty(1) == 1 ? 1 : 2;
    const std::string question = filtered_for(to, call.args[0].text.view());
    if (!question.empty() && ::write(to, question.data(), question.size()) < 0)
      return std::unexpected(Failure{ErrorKind::io_error, "ask: cannot write the question", errno});
    if (!is_secret) return read_line(self);
    const NoEcho no_echo;
    return read_line(self);
  }

  static Reply read_line(NativeFibril& self) {
    std::string line;
    for (;;) {
      // A file is always ready, and cannot be waited for.
      if (self.await_fd(0, EPOLLIN) == Wake::cancelled) return std::unexpected(call_was_cancelled());
      char c = 0;
      const ssize_t got = ::read(0, &c, 1);
      if (got < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (got < 0) return std::unexpected(Failure{ErrorKind::io_error, "ask: standard input cannot be read", errno});
      if (got == 0 && line.empty()) return std::unexpected(Failure{ErrorKind::ended, "ask: standard input has ended"});
      if (got == 0 || c == '\n') break;
      if (line.size() >= line_bytes_max) return std::unexpected(Failure{ErrorKind::limit_exceeded, "ask: the line is longer than 1 MB"});
      line += c;
    }
    if (line.ends_with('\r')) line.pop_back();
    return data::Datum::of_text(std::string_view(line));
  }
};

}  // namespace

std::unique_ptr<Driver> make_ask_driver(IoThread& io) { return std::make_unique<QueueDriver>("stdin", io, 1, AskDriver::perform); }

}  // namespace m31::runtime
