#include "agent/kubernetes/kubectl.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <sstream>

#include "runtime/base/processes/spawn_process.h"

namespace m31::agent {
namespace {

constexpr std::size_t output_bytes_max = std::size_t{64} << 20, line_bytes_max = 700;
constexpr std::chrono::minutes sign_in_limit{5};

void read_into(runtime::Fd& from, std::string& to) {
  std::array<char, 65536> some{};
  const ssize_t count = from.is_open() ? ::recv(from.get(), some.data(), some.size(), MSG_DONTWAIT) : 0;
  if (count > 0) to.append(some.data(), static_cast<std::size_t>(count));
  if (count == 0 || (count < 0 && errno != EAGAIN) || to.size() > output_bytes_max) from.reset();
}

}  // namespace

Kubectl::Kubectl(const std::vector<std::string>& words, std::string_view input) {
  runtime::SocketPair out = runtime::make_socket_pair(), errors = runtime::make_socket_pair();
  const runtime::Fd in(::memfd_create("manifest", MFD_CLOEXEC));
  const bool has_input = ::pwrite(in.get(), input.data(), input.size(), 0) == std::ssize(input);
  // A kuberc file may change the defaults of commands, so that `delete` asks before it deletes.
  runtime::ProcessCommand command{.path = "/bin/sh",
                                  .arguments = {"sh", "-c",
                                                "export KUBERC=off; "
                                                "command -v \"$0\" >/dev/null && exec \"$0\" \"$@\"; echo cannot run "
                                                "kubectl: install it, or put it on the PATH >&2; exit 127"},
                                  .descriptors = {{STDIN_FILENO, in.get()},
                                                  {STDOUT_FILENO, out.theirs.get()},
                                                  {STDERR_FILENO, errors.theirs.get()}},
                                  .environment = runtime::own_environment()};
  command.arguments.insert(command.arguments.end(), words.begin(), words.end());
  const auto started = has_input ? runtime::spawn_process(command) : std::unexpected(errno);
  if (!started) {
    said_ = "cannot run kubectl: " + runtime::system_message(started.error());
    return;
  }
  pid_ = *started;
  out_ = std::move(out.ours);
  errors_ = std::move(errors.ours);
}

std::array<pollfd, 2> Kubectl::watched() const {
  return {{{.fd = out_.get(), .events = POLLIN}, {.fd = errors_.get(), .events = POLLIN}}};
}

// A plug-in for signing in may leave a process behind that keeps standard error open.
bool Kubectl::read_some() {
  read_into(out_, output);
  read_into(errors_, said_);
  return out_.is_open();
}

bool Kubectl::end() {
  if (pid_ == 0) return false;
  if (out_.is_open() || output.size() > output_bytes_max) ::kill(-pid_, SIGKILL);
  int status = 0;
  ::waitpid(std::exchange(pid_, 0), &status, 0);
  read_into(errors_, said_);
  return status == 0;
}

std::expected<std::string, std::string> Kubectl::finish(std::chrono::seconds limit, const std::vector<int>& stoppers,
                                                        const std::function<void(const std::string&)>& show_request) {
  constexpr std::chrono::milliseconds silence(500);
  const auto start = std::chrono::steady_clock::now();
  std::string request;
  while (read_some()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(start + limit - std::chrono::steady_clock::now());
    const std::array<pollfd, 2> own = watched();
    std::vector<pollfd> all(own.begin(), own.end());
    if (!show_request || !request.empty())
      for (const int fd : stoppers) all.push_back({.fd = fd, .events = POLLIN});
    const int ready =
        left.count() <= 0 ? -1 : ::poll(all.data(), all.size(), static_cast<int>(std::min(left, silence).count()));
    if (ready == 0 && show_request && message() != request) {
      request = message();
      limit = sign_in_limit;
      show_request(request);
    }
    if (left.count() > 0 &&
        std::none_of(all.begin() + 2, all.end(), [](const pollfd& each) { return each.revents != 0; }))
      continue;
    end();
    return std::unexpected("the cluster has not answered within " + std::to_string(limit.count()) + " s" +
                           (message().empty() ? "" : " (" + message() + ")") + ": see `kubectl cluster-info`");
  }
  if (!end()) return std::unexpected(complaint());
  return std::move(output);
}

std::string Kubectl::complaint() const {
  return message().empty() ? "kubectl has failed without a message" : message();
}

// Lines that begin like E0104 are from the log of kubectl's libraries, and its own message follows them.
std::string Kubectl::message() const {
  std::string message;
  std::istringstream lines(said_);
  for (std::string line; std::getline(lines, line) && message.size() < line_bytes_max;) {
    const bool is_logged = line.size() > 5 && line.find_first_not_of("0123456789", 1) == 5 && line[5] == ' ';
    if (!is_logged && !line.starts_with("Warning:")) message += (message.empty() ? "" : " ") + line;
  }
  return one_line(message);
}

std::string one_line(std::string_view message) {
  std::string line(message.substr(0, line_bytes_max));
  for (char& c : line) c = c == '\n' || c == '\t' ? ' ' : c < ' ' || c > '~' ? '?' : c;
  line.erase(line.find_last_not_of(" .") + 1);
  return line;
}

bool is_refusal(std::string_view complaint) { return complaint.contains("(Forbidden)"); }

}  // namespace m31::agent
