// SessionTicket: all that a machine needs to start a durable session again, or to adopt it. Whoever has it can read the
// session's checkpoints, so it is only kept in the user's state folder. This is a stored format.
#pragma once

#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

struct SessionTicket {
  // The second version has the same fields, and stands for `--fetch agents`. Earlier releases do not read it.
  static constexpr std::uint32_t first_version = 1, fetching_version = 2;

  // Makes a new secret.
  static SessionTicket for_new(const SessionRequest& request);
  static std::optional<SessionTicket> decode(std::string_view bytes);
  SessionRequest request() const;

  std::uint32_t version = first_version;
  std::string name, secret;
  std::string build;  // Only agents of this build start the session by themselves, unless it has services.
  bool uses_shared_store = false, reads_stale = false;
  std::string store_directory, connect, terminal_type;
  Place place = Place::automatic;
  std::uint16_t processors = 0;
  std::size_t fibrils_max = 0, memory_bytes_max = 0;
  bool fetches_on_agents() const { return version == fetching_version; }
  auto fields() {
    return std::tie(version, name, secret, build, uses_shared_store, reads_stale, store_directory, connect,
                    terminal_type, place, processors, fibrils_max, memory_bytes_max);
  }
};

}  // namespace m31::runtime
