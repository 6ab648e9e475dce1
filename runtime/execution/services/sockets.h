// A session with services listens on services/SESSION@LEASE among the user's state files. The lease is new for each
// process, so a caller never reaches an earlier owner of the session than the one that it has looked up.
#pragma once

#include <expected>

#include "runtime/base/io/fd.h"
#include "runtime/execution/services/protocol.h"

namespace m31::runtime::services {

std::expected<Fd, std::string> listen_for_callers(const Destination& own);
void remove_sockets_of(const std::string& session);
// Connects and introduces the visitor. The result is not open if that process does not listen on this machine.
Fd visit(const Destination& to, const Visitor& visitor);

}  // namespace m31::runtime::services
