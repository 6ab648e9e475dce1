#include "runtime/execution/services/sockets.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>

#include "kernel/data/codec.h"
#include "runtime/base/addresses/address.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/constellation/state_files.h"

namespace m31::runtime::services {
namespace {

std::string folder_path() { return state_path("services"); }
Fd open_folder() { return Fd(::open(folder_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)); }
std::string socket_name(const Destination& of) { return fmt::format("{}@{:x}", of.session, of.lease); }

}  // namespace

std::expected<Fd, std::string> listen_for_callers(const Destination& own) {
  ::mkdir(folder_path().c_str(), 0700);
  remove_sockets_of(own.session);
  if (Fd socket = listen_in(open_folder(), socket_name(own)); socket.is_open()) return socket;
  return std::unexpected(folder_path() + ": " + system_message(errno));
}

void remove_sockets_of(const std::string& session) {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder_path(), ignored))
    if (entry.path().filename().string().starts_with(session + "@")) ::unlink(entry.path().c_str());
}

Fd visit(const Destination& to, const Visitor& visitor) {
  Fd socket = is_agent_name(to.session) ? connect_in(open_folder(), socket_name(to)) : Fd();
  if (socket.is_open() && !write_frame(socket.get(), codec::encode(visitor))) socket.reset();
  return socket;
}

}  // namespace m31::runtime::services
