// `:connect AGENTS`, which adds machines to a running session. Its argument is that of `--connect`, and no expression.
#pragma once

#include "runtime/session.h"

namespace m31::runtime {

struct SessionState;

// Returns what follows the command, if the cell begins with it.
std::optional<std::string_view> agents_to_connect(std::string_view cell);

// It waits until each agent is ready or has failed, or until Ctrl-C. `share_cells` is called once the node has a
// constellation, before any agent could be given a turn.
Outcome connect_session(SessionState& session, std::string_view agents, bool is_in_sandbox,
                        const std::function<void()>& share_cells, const EventSink& sink);

}  // namespace m31::runtime
