#include "runtime/base/io/local_sockets.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <cstdlib>

#include "runtime/base/addresses/address.h"
#include "runtime/base/io/own_folders.h"

namespace m31::runtime {

namespace {

constexpr std::string_view socket_suffix = ".socket";

std::expected<sockaddr_un, std::string> socket_address(const std::string& name) {
  const auto folder = sockets_folder();
  if (!folder) return std::unexpected(folder.error());
  const std::string path = *folder + "/" + name + std::string(socket_suffix);
  sockaddr_un address{.sun_family = AF_UNIX};
  if (path.size() >= sizeof address.sun_path)
    return std::unexpected(path + " is too long for a socket: set XDG_RUNTIME_DIR to a shorter path");
  std::ranges::copy(path, address.sun_path);
  return address;
}

Fd make_local_socket() { return Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)); }

template <class Use>
Fd socket_used_at(const std::string& path, Use use) {
  sockaddr_un address{.sun_family = AF_UNIX};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  Fd socket = make_local_socket();
  if (use(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) socket.reset();
  return socket;
}

}  // namespace

std::string path_in(const Fd& folder, const std::string& name) {
  return "/proc/self/fd/" + std::to_string(folder.get()) + "/" + name;
}

Fd connect_in(const Fd& folder, const std::string& name) { return socket_used_at(path_in(folder, name), ::connect); }

Fd listen_in(const Fd& folder, const std::string& name) {
  ::unlink(path_in(folder, name).c_str());
  Fd socket = socket_used_at(path_in(folder, name), ::bind);
  if (socket.is_open() && ::listen(socket.get(), SOMAXCONN) != 0) socket.reset();
  return socket;
}

std::expected<std::string, std::string> sockets_folder() {
  std::string folder = runtime_directory();
  struct stat status {};
  if ((::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) || ::lstat(folder.c_str(), &status) != 0)
    return std::unexpected(folder + ": " + system_message(errno) + ": set XDG_RUNTIME_DIR to a folder that you own");
  if (!S_ISDIR(status.st_mode) || status.st_uid != ::geteuid() || (status.st_mode & 077) != 0)
    return std::unexpected(folder + " is not a private folder that you own: remove it, or set XDG_RUNTIME_DIR");
  return folder;
}

std::expected<LocalListener, std::string> listen_locally(const std::string& name) {
  for (unsigned number = 1;; ++number) {
    LocalListener listener{.name = number == 1 ? name : name.substr(0, 56) + "-" + std::to_string(number)};
    const auto address = socket_address(listener.name);
    if (!address) return std::unexpected(address.error());
    listener.path = address->sun_path;
    const auto failure = [&] { return std::unexpected(listener.path + ": " + system_message(errno)); };
    listener.lock.reset(::open((listener.path + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!listener.lock.is_open()) return failure();
    if (::flock(listener.lock.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno == EWOULDBLOCK) continue;
      return failure();
    }
    ::unlink(listener.path.c_str());
    listener.socket = make_local_socket();
    if (::bind(listener.socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
        ::listen(listener.socket.get(), SOMAXCONN) != 0)
      return failure();
    return listener;
  }
}

std::expected<Fd, std::string> connect_locally(const std::string& name) {
  const auto address = socket_address(name);
  if (!address) return std::unexpected(address.error());
  Fd socket = make_local_socket();
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0) return socket;
  return std::unexpected(errno == ENOENT || errno == ECONNREFUSED
                             ? std::string(no_such_agent) + ": start it with `m31d --name " + name + "`"
                             : system_message(errno));
}

std::vector<std::string> local_agent_names() {
  std::vector<std::string> names;
  const auto folder = sockets_folder();
  DIR* entries = folder ? ::opendir(folder->c_str()) : nullptr;
  if (!entries) return names;
  while (const dirent* entry = ::readdir(entries))
    if (const std::string_view file = entry->d_name; file.ends_with(socket_suffix))
      names.emplace_back(file.substr(0, file.size() - socket_suffix.size()));
  ::closedir(entries);
  std::ranges::sort(names);
  return names;
}

std::string machine_name() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  const std::string_view name =
      std::string_view(host).substr(0, std::min<std::size_t>(std::string_view(host).find('.'), 32));
  return std::string(is_agent_name(name) ? name : "node");
}

}  // namespace m31::runtime
