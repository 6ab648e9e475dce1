#include "runtime/execution/top/sockets.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <filesystem>
#include <functional>

#include "kernel/syntax/fingerprint.h"
#include "runtime/base/addresses/address.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/local_sockets.h"

namespace m31::runtime::top {
namespace {

std::expected<std::string, std::string> top_folder() {
  auto folder = sockets_folder();
  if (folder) *folder += "/top";
  return folder;
}

std::string ending_for(const std::string& session_name) {
  return fmt::format("-{:.8}.socket", session_name.empty() ? fmt::format("{:016x}", random_word())
                                                           : syntax::hash_bytes(session_name).hex());
}

std::optional<sockaddr_un> address_at(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX};
  if (path.size() >= sizeof address.sun_path) return std::nullopt;
  std::ranges::copy(path, address.sun_path);
  return address;
}

Fd new_socket() { return Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)); }

std::vector<Fd> connect_to_those(const std::string& folder, const std::function<bool(const std::string&)>& is_wanted) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end; each.increment(error))
    if (const std::string name = each->path().filename(); name.ends_with(".socket") && is_wanted(name))
      paths.push_back(each->path());
  std::ranges::sort(paths);
  std::vector<Fd> connections;
  for (const std::string& path : paths) {
    const auto address = address_at(path);
    Fd socket = new_socket();
    if (!address) continue;
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0)
      connections.push_back(std::move(socket));
    else if (errno == ECONNREFUSED)
      ::unlink(path.c_str());
  }
  return connections;
}

}  // namespace

std::expected<Listener, std::string> listen_for_viewers(const std::string& session_name) {
  const auto folder = top_folder();
  if (!folder) return std::unexpected(folder.error());
  ::mkdir(folder->c_str(), 0700);
  connect_to_those(*folder, [](const std::string&) { return true; });
  Listener listener{fmt::format("{}/{}{}", *folder, ::getpid(), ending_for(session_name)), new_socket()};
  // Under its final name it must accept connections at once, or another process would remove it as dead.
  const std::string unfinished = listener.path.substr(0, listener.path.rfind('.'));
  const auto address = address_at(unfinished);
  if (!address || !address_at(listener.path)) return std::unexpected(listener.path + " is too long for a socket");
  ::unlink(unfinished.c_str());
  if (::bind(listener.socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::listen(listener.socket.get(), SOMAXCONN) != 0 || ::rename(unfinished.c_str(), listener.path.c_str()) != 0)
    return std::unexpected(listener.path + ": " + system_message(errno));
  return listener;
}

bool is_from_this_user(const Fd& connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == ::geteuid();
}

std::expected<std::vector<Fd>, std::string> connect_to_sessions(const std::string& which) {
  const auto folder = top_folder();
  if (!folder) return std::unexpected(folder.error());
  return connect_to_those(*folder, [&](const std::string& file) {
    return which.empty() || file.starts_with(which + "-") || file.ends_with(ending_for(which));
  });
}

std::expected<Fd, std::string> connect_to_named_session(const std::string& name) {
  const auto folder = top_folder();
  if (!folder) return std::unexpected(folder.error());
  std::vector<Fd> found =
      connect_to_those(*folder, [&](const std::string& file) { return file.ends_with(ending_for(name)); });
  if (found.empty()) return std::unexpected("no session is called " + printable(name) + ": see `m31sh sessions`");
  return std::move(found.front());
}

}  // namespace m31::runtime::top
