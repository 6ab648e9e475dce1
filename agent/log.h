// The agent's log, on standard error:  2026-01-31T09:30:00Z big auth: refused the unknown key ..
// Categories: agent, auth, wire, link, turn. Each has 20 lines a second, so that nobody can fill a disk.
#pragma once

#include <string>

#include "runtime/wire/transport.h"

namespace m31::agent {

runtime::Log make_log(std::string agent_name);

}  // namespace m31::agent
