#include "shell/prompt/external_editor.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <filesystem>

#include "runtime/sessions/session/programs.h"
#include "shell/editor/keys.h"
#include "shell/face.h"
#include "shell/prompt/language.h"
#include "shell/text_file.h"

namespace m31::shell {

namespace {

std::string editor_command() {
  for (const char* value : {std::getenv("VISUAL"), std::getenv("EDITOR")})
    if (value && value[std::strspn(value, " ")]) return value;
  for (const char* name : {"editor", "nano"})
    if (runtime::is_program(name)) return name;
  return "vi";
}

// The editor shares the shell's process group, so that Ctrl-Z suspends both. Ctrl-C and Ctrl-\ are for it alone.
// Returns its exit status, or 128 plus the signal that ended it.
std::expected<int, std::string> run_in_foreground(const std::string& command, const std::string& path) {
  struct sigaction ignore = {}, on_interrupt = {}, on_quit = {};
  ignore.sa_handler = SIG_IGN;
  ::sigaction(SIGINT, &ignore, &on_interrupt);
  ::sigaction(SIGQUIT, &ignore, &on_quit);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  // Without the trap, a Ctrl-C that the editor handles would still end the `sh` that waits for it.
  const std::string script = "trap : INT QUIT; " + command + " \"$1\"";
  const char* arguments[] = {"sh", "-c", script.c_str(), "sh", path.c_str(), nullptr};
  pid_t pid = 0;
  int status = 0, error = ::posix_spawn(&pid, "/bin/sh", &actions, &attributes, const_cast<char**>(arguments), environ);
  while (error == 0 && ::waitpid(pid, &status, 0) < 0)
    if (errno != EINTR) error = errno;
  ::posix_spawn_file_actions_destroy(&actions);
  ::posix_spawnattr_destroy(&attributes);
  ::sigaction(SIGINT, &on_interrupt, nullptr);
  ::sigaction(SIGQUIT, &on_quit, nullptr);
  if (error != 0) return std::unexpected(fmt::format("cannot run the editor `{}`: {}", command, std::strerror(error)));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

std::expected<std::string, std::string> edit_file(const std::string& path, const std::string& text) {
  if (std::string problem = write_text_file(path, text.empty() ? text : text + "\n"); !problem.empty())
    return std::unexpected(std::move(problem));
  const std::string command = editor_command();
  termios settings{};
  ::tcgetattr(STDIN_FILENO, &settings);
  const auto status = run_in_foreground(command, path);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &settings);
  if (!status) return std::unexpected(status.error());
  if (*status > 128 && !is_dumb()) {
    // An editor that was killed has left its screen, its attributes and its cursor as they were.
    Output out(STDOUT_FILENO);
    out.write("\x1b[?1047l\x1b[0m\x1b[?25h");
    out.flush();
  }
  if (*status == 126 || *status == 127)
    return std::unexpected(fmt::format("cannot run the editor `{}`: set `VISUAL` or `EDITOR` to another one", command));
  if (*status != 0) return std::unexpected(fmt::format("the editor `{}` ended with status {}", command, *status));
  std::error_code error;
  if (const auto bytes = std::filesystem::file_size(path, error); error || bytes > KeyDecoder::paste_bytes_max)
    return std::unexpected(error ? "cannot read the edited file: " + error.message()
                                 : "the file is larger than 16 MiB");
  auto edited = read_text_file(path);
  if (!edited) return edited;
  std::string lines;
  for (std::size_t i = 0, end = edited->find_last_not_of("\r\n") + 1; i < end; ++i)
    if ((*edited)[i] != '\r' || (*edited)[i + 1] != '\n') lines += (*edited)[i];
  return indented_with_spaces(lines);
}

}  // namespace

std::expected<std::string, std::string> edit_externally(const std::string& text) {
  // A folder that only the user can enter also protects the editor's swap and backup files.
  const char* temporary = std::getenv("TMPDIR");
  const std::string parent = temporary && *temporary ? temporary : "/tmp";
  std::string folder = parent + "/m31-edit-XXXXXX";
  if (!::mkdtemp(folder.data()))
    return std::unexpected(fmt::format("cannot create a temporary file in {}: {}", parent, std::strerror(errno)));
  auto edited = edit_file(folder + "/cell.m31", text);
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return edited;
}

}  // namespace m31::shell
