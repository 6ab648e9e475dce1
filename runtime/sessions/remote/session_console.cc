#include "runtime/sessions/remote/session_console.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <array>
#include <csignal>

#include "runtime/base/io/blocking_pool.h"
#include "runtime/drivers/terminal_loan.h"

namespace m31::runtime {

namespace {

constexpr int loan_look_every_ms = 50;

std::string read_available(const Fd& from) {
  constexpr std::size_t bytes_max = std::size_t{256} << 10;
  std::string all;
  std::array<char, 4096> some;
  while (all.size() < bytes_max) {
    const ssize_t count = ::read(from.get(), some.data(), some.size());
    if (count <= 0) break;
    all.append(some.data(), static_cast<std::size_t>(count));
  }
  return all;
}

}  // namespace

SessionConsole::SessionConsole(bool has_terminal, std::function<void(const attach::Entry&)> say)
    : say_(std::move(say)) {
  SocketPair errors = make_socket_pair();
  ::dup2(errors.theirs.get(), STDERR_FILENO);
  errors_ = std::move(errors.ours);
  ::fcntl(errors_.get(), F_SETFL, O_NONBLOCK);
  std::signal(SIGHUP, SIG_IGN);
  if (has_terminal) master_.reset(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK));
  if (master_.is_open() && ::unlockpt(master_.get()) == 0)
    terminal_.reset(::ioctl(master_.get(), TIOCGPTPEER, O_RDWR | O_CLOEXEC));
  if (::ioctl(terminal_.get(), TIOCSCTTY, 0) != 0) master_.reset();
  thread_ = start_quiet_thread([this] {
    for (pollfd both[] = {{errors_.get(), POLLIN}, {master_.get(), POLLIN}}; !is_ending_; drain())
      ::poll(both, 2, master_.is_open() ? loan_look_every_ms : -1);
  });
}

SessionConsole::~SessionConsole() {
  is_ending_ = true;
  ::shutdown(errors_.get(), SHUT_RD);
  thread_.join();
}

void SessionConsole::drain() {
  const std::lock_guard lock(mutex_);
  if (std::string text = read_available(errors_); !text.empty())
    say_(attach::Said{attach::encode_event({.kind = Event::Kind::note, .text = std::move(text)})});
  // A loan may start or end during the read. The front end must show all of a program's output while it passes keys on.
  const bool was_lent = TerminalLoan::is_lent();
  std::string bytes = read_available(master_);
  const bool is_lent = was_lent || TerminalLoan::is_lent();
  if (is_lent_.exchange(is_lent) != is_lent || !bytes.empty()) say_(attach::TerminalOutput{std::move(bytes), is_lent});
}

void SessionConsole::type(const attach::Keys& keys) const {
  const winsize size{keys.rows, keys.columns};
  ::ioctl(master_.get(), TIOCSWINSZ, &size);
  write_all(master_.get(), keys.bytes);
}

}  // namespace m31::runtime
