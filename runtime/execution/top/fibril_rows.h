// Lets a program list, inspect and steer the fibrils of the other sessions on its machine, through their sockets for
// `top`.
//
// Such a page has the session's title as its headline, and one table, whose only key is the session's process id. Its
// rows are those of `fibril_texts`. An inspected fibril has one, which those of `frame_texts` follow.
// A request to steer has the key "URI ACTION", where the action is "kill", "pause", "resume" or "migrate NODE". Its row
// has the kind of its error or "", and then the message or the result. A fibril that has ended has no row.
#pragma once

#include <functional>

#include "runtime/drivers/driver.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/top/page.h"

namespace m31::runtime::top {

// ---- in the session that is asked
Page page_of_rows(const SessionState& session, std::vector<std::vector<std::string>> rows);
Page page_of_frames(const FibrilRecord& fibril);
void list_rows(Processor& home, SessionState& session, std::function<void(Page)> reply);
void steer_fibril(Processor& home, SessionState& session, const std::string& key,
                  const std::function<void(Page)>& reply);

// Asks the session with this process id for the frames of a fibril or to steer it, or without an id, all other
// sessions for their rows. It blocks. The result has the type of `_askSessions` in share/m31/sys_sessions.m31.
Reply ask_sessions(const std::string& pid, const std::string& key);

}  // namespace m31::runtime::top
