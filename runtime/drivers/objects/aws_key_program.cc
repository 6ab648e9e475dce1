#include "runtime/drivers/objects/aws_key_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>

#include <array>
#include <ranges>

#include "runtime/base/processes/child_process.h"
#include "runtime/drivers/call_queue.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::seconds key_program_time_max{60};
// The end of the output cannot be awaited instead, because the program may leave a daemon that keeps the pipe open.
constexpr std::chrono::milliseconds key_program_poll_time{5};

std::string path_of_key_program(const std::string& name) {
  if (name.contains('/')) return name;
  const std::string folders = aws_variable("PATH", "/usr/bin:/bin");
  for (const auto folder : std::views::split(folders, ':'))
    if (std::string path = std::string(folder.begin(), folder.end()) + "/" + name; ::access(path.c_str(), X_OK) == 0)
      return path;
  return {};
}

std::expected<Fd, int> start_key_program(ChildProcess& child, const std::vector<std::string>& command) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(errno);
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return child.start({{.path = path_of_key_program(command[0]),
                       .arguments = command,
                       .environment = own_environment(),
                       .leads_session = true},
                      STDOUT_FILENO},
                     {Fd(ends[0]), Fd(ends[1])});
}

bool can_be_reaped(pid_t pid) {
  siginfo_t info{};
  return ::waitid(P_PID, pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

// Returns false if the output is too long.
bool read_key_output(const Fd& pipe, std::string& output) {
  for (std::array<char, 1024> bytes{}; output.size() <= AwsCredentials::text_bytes_max;) {
    const ssize_t count = ::read(pipe.get(), bytes.data(), bytes.size());
    if (count <= 0) return true;
    output.append(bytes.data(), count);
  }
  return false;
}

}  // namespace

std::string run_key_program(NativeFibril& self, IoThread& io, const AwsKeySource::Program& program) {
  const auto failure = [&](const std::string& what) {
    return Failure{ErrorKind::denied, fmt::format("`{:.200}` {}; {}", program.words[0], what, program.advice)};
  };
  ChildProcess child;
  std::expected<Fd, int> pipe = std::unexpected(ECANCELED);
  self.run_blocking(io.pool(), [&] { pipe = start_key_program(child, program.words); });
  if (!pipe) throw failure("cannot be started: " + system_message(pipe.error()));
  const SteadyTime deadline = deadline_after(key_program_time_max);
  std::string output;
  for (bool has_ended = false; !has_ended;) {
    if (self.sleep_until(deadline_after(key_program_poll_time)) == Wake::cancelled) throw call_was_cancelled();
    if (std::chrono::steady_clock::now() > deadline) throw failure("did not finish within a minute");
    has_ended = can_be_reaped(child.pid());
    if (!read_key_output(*pipe, output)) throw failure("printed more than 64 KiB");
  }
  if (const int status = child.wait(); status != 0) throw failure(ending_text(status));
  return output;
}

}  // namespace m31::runtime
