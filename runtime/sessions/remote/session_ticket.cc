#include "runtime/sessions/remote/session_ticket.h"

#include <filesystem>

#include "kernel/data/codec.h"
#include "runtime/base/addresses/address.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/sessions/durable/session_key.h"

namespace m31::runtime {

SessionTicket SessionTicket::for_new(const SessionRequest& request) {
  // The agent that restarts the session may have another environment and working directory.
  std::error_code ignored;
  const std::string directory = request.store_directory.empty() ? default_store_directory() : request.store_directory;
  return {.version = request.fetches_on_agents ? fetching_version : first_version,
          .name = request.name,
          .secret = SessionKey::new_secret(),
          .build = std::string(build_id()),
          .uses_shared_store = request.uses_shared_store,
          .reads_stale = request.reads_stale,
          .store_directory = request.uses_shared_store ? "" : std::filesystem::absolute(directory, ignored).string(),
          .connect = request.connect,
          .terminal_type = request.terminal_type,
          .place = request.place,
          .processors = request.processors,
          .fibrils_max = request.fibrils_max,
          .memory_bytes_max = request.memory_bytes_max};
}

std::optional<SessionTicket> SessionTicket::decode(std::string_view bytes) {
  auto ticket = codec::decode<SessionTicket>(bytes);
  const bool is_sound = ticket && (ticket->version == first_version || ticket->fetches_on_agents()) &&
                        is_agent_name(ticket->name) && ticket->secret.size() == SessionKey::secret_bytes;
  return is_sound ? ticket : std::nullopt;
}

SessionRequest SessionTicket::request() const {
  return {.name = name,
          .is_interactive = true,
          .hears_between_cells = true,
          .has_terminal = true,
          .terminal_type = terminal_type,
          .connect = connect,
          .place = place,
          .processors = processors,
          .fibrils_max = fibrils_max,
          .memory_bytes_max = memory_bytes_max,
          .store_directory = store_directory,
          .uses_shared_store = uses_shared_store,
          .reads_stale = reads_stale,
          .is_durable = true,
          .fetches_on_agents = fetches_on_agents()};
}

}  // namespace m31::runtime
