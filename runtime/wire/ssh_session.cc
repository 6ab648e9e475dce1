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

constexpr const char* copied_files[] = {"m31d", "m31-jail", "m31-parse", "m31_http.so"};

// One line without `'`, `!` or backslashes: any login shell hands it to sh as it is. `files` is "NAME:SIZE ..". Each is
// asked for by itself, for `head` may read beyond what it gives; the folder gets its name when it is whole.
std::string bootstrap_script(const std::string& files, off_t total_bytes) {
  utsname system{};
  ::uname(&system);
  return fmt::format(
      R"sh(sh -c 'set -e; d=${{XDG_CACHE_HOME:-$HOME/.cache}}/m31; f=$d/m31d-{0}-{1}; )sh"
      R"sh([ "$(uname -sm)" = "{2} {3}" ] || {{ echo "it is $(uname -sm), and this m31d is for {2} {3}" >&2; exit 1; }}; )sh"
      R"sh([ -x "$f/m31d" ] || {{ mkdir -p -m 700 "$d"; )sh"
      R"sh(find "$d" -maxdepth 1 -name "m31d-*" -mtime +30 -exec rm -r {{}} + || true; t=$(mktemp -d "$f.XXXXXX"); )sh"
      R"sh(for p in {4}; do n=${{p#*:}}; p=$t/${{p%:*}}; echo m31:upload; )sh"
      R"sh(head -c $n >"$p" && [ $(wc -c <"$p") = $n ] || {{ rm -r "$t"; exit 1; }}; chmod +x "$p"; done; )sh"
      R"sh(mv -T "$t" "$f" || rm -r "$t"; }}; touch "$f"; echo m31:ready; exec "$f/m31d" --stdio')sh",
      build_id(), total_bytes, system.sysname, system.machine, files);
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
  std::string files;
  off_t total_bytes = 0;
  for (const char* name : copied_files) {
    const std::string path = beside_executable(name);
    Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open() && uploads_.empty())
      return std::unexpected("cannot read " + path + " to copy it there: " + system_message(errno));
    if (!file.is_open()) continue;  // turns need no helper
    const off_t bytes = ::lseek(file.get(), 0, SEEK_END);
    files += fmt::format(" {}:{}", name, bytes);
    total_bytes += bytes;
    uploads_.emplace_back(std::move(file), bytes);
  }
  auto data = make_socket_pair(), errors = make_socket_pair();
  if (!data.ours.is_open() || !errors.ours.is_open()) return std::unexpected(system_message(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, data.theirs.get(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, data.theirs.get(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors.theirs.get(), STDERR_FILENO);
  const std::string script = bootstrap_script(files, total_bytes);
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
    if (line_.ends_with("m31:upload\n")) watch_socket(!uploads_.empty());
    if (line_.size() > kept_text_bytes) line_.erase(0, kept_text_bytes / 2);
  }
}

void SshSession::upload() {
  std::array<char, std::size_t{64} << 10> bytes;
  const ssize_t count = ::pread(uploads_.front().first.get(), bytes.data(), bytes.size(), uploaded_bytes_);
  if (count <= 0) return finish(false);
  uploaded_bytes_ += std::max<ssize_t>(
      ::send(socket_.get(), bytes.data(), static_cast<std::size_t>(count), MSG_DONTWAIT | MSG_NOSIGNAL), 0);
  if (uploaded_bytes_ < uploads_.front().second) return;
  uploads_.pop_front();
  uploaded_bytes_ = 0;
  watch_socket(false);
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
  uploads_.clear();
  const Ready ready = std::move(ready_);
  if (is_ready) return ready(std::move(socket_));
  const std::string said = last_error_line();
  ready(std::unexpected((said.empty() ? "ssh ended" : said) + " (`ssh " + host_ +
                        " true` has to work without a question)"));
}

}  // namespace m31::runtime
