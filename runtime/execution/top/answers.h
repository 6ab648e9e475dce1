// Answers one request of `m31sh top` by asking the processors of the session.
#pragma once

#include <functional>

#include "runtime/execution/inspect/session_gate.h"
#include "runtime/execution/top/page.h"

namespace m31::runtime::top {

// `reply` is called at most once, on any thread. It may be late or never come, as SessionGate explains.
void answer(SessionGate& gate, const Request& request, const std::function<void(Page)>& reply);
// Returns what is known without the processors, for a session that has not answered in time.
Page page_without_fibrils(SessionGate& gate, const Request& request);

}  // namespace m31::runtime::top
