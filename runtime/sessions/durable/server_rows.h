// The rows of the servers of `net.serve`. Their fibrils are saved like any others, and find them again by their
// numbers.
#pragma once

#include <functional>

#include "runtime/sessions/durable/rows.h"

namespace m31::runtime {

struct SessionState;

void write_changed_servers(SessionState& session, Rows& rows);
// It has to be called before the fibrils run. `tell` is called on another thread.
void restore_servers(SessionState& session, const Rows& rows, std::uint64_t epoch,
                     const std::function<void(const std::string&)>& tell);

}  // namespace m31::runtime
