#include "runtime/wire/ssh_session.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <sys/wait.h>

#include <array>
#include <csignal>

#include "runtime/drivers/beside.h"
#include "runtime/drivers/spawn_process.h"
#include "runtime/wire/address.h"
#include "runtime/wire/build_id.h"

namespace m31::runtime {

namespace {

constexpr std::size_t kept_text_bytes = 4096;
constexpr const char* ssh_command =
    R"(eval "exec ${M31_SSH:-ssh}" -T -o BatchMode=yes -o ConnectTimeout=10 -o ClearAllForwardings=yes -- '"$@"')";

// One line without `'`, `!` or backslashes: any login shell hands it to sh as it is.
std::string bootstrap_script(off_t program_bytes) {
  utsname system{};
  ::uname(&system);
  return fmt::format(
      R"sh(sh -c 'set -e; umask 077; d=${{XDG_CACHE_HOME:-$HOME/.cache}}/m31; f=$d/m31d-{0}-{1}; )sh"
      R"sh([ "$(uname -sm)" = "{2} {3}" ] || {{ echo "it is $(uname -sm), and this m31d is for {2} {3}" >&2; exit 1; }}; )sh"
      R"sh([ -x "$f" ] || {{ mkdir -p "$d"; find "$d" -name "m31d-*" -atime +30 -delete || true; t=$(mktemp "$f.XXXXXX"); )sh"
      R"sh(echo m31:upload; head -c {1} >"$t" && [ $(wc -c <"$t") = {1} ] || {{ rm "$t"; exit 1; }}; chmod +x "$t"; mv "$t" "$f"; }}; )sh"
      R"sh(echo m31:ready; exec "$f" --stdio')sh",
      build_id(), program_bytes, system.sysname, system.machine);
}

}  // namespace

SshSession::~SshSession() {
  loop_.unwatch(socket_.get());
  loop_.unwatch(errors_.get());
  if (process_ == 0) return;
  ::kill(-process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
}

std::expected<void, std::string> SshSession::start(Ready ready) {
  ready_ = std::move(ready);
  const std::string program = beside_executable("m31d");
  program_.reset(::open(program.c_str(), O_RDONLY | O_CLOEXEC));
  if (!program_.is_open())
    return std::unexpected("cannot read " + program + " to copy it there: " + system_message(errno));
  program_bytes_ = ::lseek(program_.get(), 0, SEEK_END);
  auto data = make_socket_pair(), errors = make_socket_pair();
  if (!data.ours.is_open() || !errors.ours.is_open()) return std::unexpected(system_message(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, data.theirs.get(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, data.theirs.get(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors.theirs.get(), STDERR_FILENO);
  const std::string script = bootstrap_script(program_bytes_);
  const char* arguments[] = {"sh", "-c", ssh_command, "sh", host_.c_str(), script.c_str(), nullptr};
  if (const int error = spawn_process(process_, "/bin/sh", actions, const_cast<char**>(arguments), environ))
    return std::unexpected("cannot start ssh: " + system_message(error));
  socket_ = std::move(data.ours);
  errors_ = std::move(errors.ours);
  watch_socket(false);
  loop_.watch(errors_.get(), EPOLLIN, [this](std::uint32_t) { read_errors(); });
  return {};
}

void SshSession::watch_socket(bool uploads) {
  loop_.watch(socket_.get(), uploads ? EPOLLIN | EPOLLOUT : EPOLLIN,
              [this](std::uint32_t events) { events == EPOLLOUT ? upload() : read_lines(); });
}

// A byte at a time, for frames follow. What a login script prints is skipped.
void SshSession::read_lines() {
  for (std::size_t i = 0; i < kept_text_bytes; ++i) {
    char c = 0;
    const ssize_t count = ::recv(socket_.get(), &c, 1, MSG_DONTWAIT);
    if (count < 0 && errno == EAGAIN) return;
    if (count <= 0) return finish(false);
    line_ += c;
    if (line_.ends_with("m31:ready\n")) return finish(true);
    if (line_.ends_with("m31:upload\n")) watch_socket(true);
    if (line_.size() > kept_text_bytes) line_.erase(0, kept_text_bytes / 2);
  }
}

void SshSession::upload() {
  std::array<char, std::size_t{64} << 10> bytes;
  const ssize_t count = ::pread(program_.get(), bytes.data(), bytes.size(), uploaded_bytes_);
  if (count <= 0) return finish(false);
  uploaded_bytes_ += std::max<ssize_t>(
      ::send(socket_.get(), bytes.data(), static_cast<std::size_t>(count), MSG_DONTWAIT | MSG_NOSIGNAL), 0);
  if (uploaded_bytes_ >= program_bytes_) watch_socket(false);
}

void SshSession::read_errors() {
  std::array<char, kept_text_bytes> bytes;
  const ssize_t count = ::recv(errors_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (count == 0) loop_.unwatch(errors_.get());
  if (count > 0) error_text_.append(bytes.data(), static_cast<std::size_t>(count));
  if (error_text_.size() > kept_text_bytes) error_text_.erase(0, error_text_.size() - kept_text_bytes);
}

std::string SshSession::last_error_line() {
  read_errors();
  const std::string text = error_text_.substr(0, error_text_.find_last_not_of("\r\n.") + 1);
  return printable(text.substr(text.rfind('\n') + 1));
}

void SshSession::finish(bool is_ready) {
  loop_.unwatch(socket_.get());
  program_.reset();
  const Ready ready = std::move(ready_);
  if (is_ready) return ready(std::move(socket_));
  const std::string said = last_error_line();
  ready(std::unexpected((said.empty() ? "ssh ended" : said) + " (`ssh " + host_ +
                        " true` has to work without a question)"));
}

}  // namespace m31::runtime
