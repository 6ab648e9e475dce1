// The tables of the named sessions and the services of a constellation, for `m31sh sessions` and `m31sh top`.
#pragma once

#include "runtime/execution/top/page.h"
#include "runtime/sessions/remote/session_list.h"

namespace m31::shell {

runtime::top::Table table_of_sessions(const runtime::SessionList& list);
runtime::top::Table table_of_services(const runtime::SessionList& list);
// Adds both tables, and notes about the jobs that have failed and the agents that were not heard.
void add_sessions(const runtime::SessionList& list, runtime::top::Page& page);

}  // namespace m31::shell
