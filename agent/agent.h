// Agent: a Worker on real transports, with turn processes, in one thread.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "runtime/wire/address.h"
#include "runtime/wire/local_sockets.h"

namespace m31::agent {

struct AgentOptions {
  std::string name;
  unsigned cores = 1;
  std::size_t memory_bytes_max = 0;             // of the turns of one shell together
  std::optional<runtime::LocalListener> local;  // nothing: it serves standard input and output, until they end
  std::optional<runtime::Address> listen;
  bool takes_any_port = false;  // if that of `listen` is in use
};

// Serves until SIGINT or SIGTERM. An error: it could not begin.
std::expected<void, std::string> serve(const AgentOptions& options);

}  // namespace m31::agent
