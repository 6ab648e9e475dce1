#include "runtime/remote/session_folder.h"

#include <fcntl.h>
#include <sys/un.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "kernel/data/codec.h"
#include "runtime/addresses/address.h"
#include "runtime/constellation/state_files.h"
#include "runtime/wire/local_sockets.h"

namespace m31::runtime {

namespace {

std::string sessions_folder() { return state_path("sessions/" + machine_name()); }

template <class Use>
Fd session_socket(const std::string& path, Use use) {
  sockaddr_un address{.sun_family = AF_UNIX};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (use(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) socket.reset();
  return socket;
}

}  // namespace

std::expected<SessionFiles, std::string> SessionFiles::of(const std::string& name) {
  if (name.contains(':'))
    return std::unexpected("give the agent and the session separately: `--connect AGENT --attach NAME`");
  if (!is_agent_name(name))
    return std::unexpected("a session name must consist of at most 64 letters, digits, `.`, `-` and `_`");
  if (const auto made = make_state_folder(); !made) return std::unexpected(made.error());
  std::error_code ignored;
  std::filesystem::create_directories(sessions_folder(), ignored);
  SessionFiles files;
  files.name_ = name;
  files.folder_.reset(::open(sessions_folder().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!files.folder_.is_open()) return std::unexpected(sessions_folder() + ": " + system_message(errno));
  return files;
}

// Short enough for the address of a socket, wherever the folder is.
std::string SessionFiles::path(std::string_view ending) const {
  return "/proc/self/fd/" + std::to_string(folder_.get()) + "/" + name_ + std::string(ending);
}

Fd SessionFiles::connect() const { return session_socket(path(".socket"), ::connect); }

std::expected<Fd, std::string> SessionFiles::listen() const {
  remove();
  Fd socket = session_socket(path(".socket"), ::bind);
  if (socket.is_open() && ::listen(socket.get(), SOMAXCONN) == 0) return socket;
  return std::unexpected(sessions_folder() + ": " + system_message(errno));
}

std::optional<SessionInfo> SessionFiles::read_info() const {
  std::ifstream file(path(".info"));
  return codec::decode<SessionInfo>(std::string(std::istreambuf_iterator<char>(file), {}));
}

void SessionFiles::write_info(const SessionInfo& info) const {
  if (std::ofstream(path(".new")) << codec::encode(info) << std::flush)
    ::rename(path(".new").c_str(), path(".info").c_str());
}

Fd SessionFiles::make_spool() const {
  std::string name = path(".XXXXXX");
  Fd file(::mkostemp(name.data(), O_CLOEXEC));
  ::unlink(name.c_str());
  return file;
}

void SessionFiles::remove() const {
  for (const char* ending : {".info", ".socket"}) ::unlink(path(ending).c_str());
}

std::vector<SessionInfo> list_sessions() {
  std::vector<SessionInfo> all;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(sessions_folder(), ignored)) {
    const auto files = SessionFiles::of(entry.path().stem());
    auto info = files && entry.path().extension() == ".info" ? files->read_info() : std::nullopt;
    if (!info) continue;
    std::uint64_t pages = 0;
    if (files->connect().is_open()) {
      std::ifstream("/proc/" + std::to_string(info->pid) + "/statm") >> pages >> pages;
    } else {
      info->state = "died";
      info->client.clear();
    }
    info->memory_bytes = pages * ::sysconf(_SC_PAGESIZE);
    info->since_s = std::max<std::uint64_t>(std::time(nullptr), info->since_s) - info->since_s;
    all.push_back(std::move(*info));
  }
  std::ranges::sort(all, {}, &SessionInfo::name);
  return all;
}

std::expected<std::string, std::string> end_session(const std::string& name) {
  const auto files = SessionFiles::of(name);
  const auto info = files ? files->read_info() : std::nullopt;
  if (!info) return std::unexpected("no session is called " + printable(name));
  if (files->connect().is_open() && info->pid > 1)
    ::kill(static_cast<pid_t>(info->pid), SIGTERM);
  else
    files->remove();
  return {};
}

}  // namespace m31::runtime
