// The prompt: reads cells (one line, a block, or a paste) and runs them until Ctrl-D.
#pragma once

#include "runtime/session.h"
#include "shell/prompt/late_events.h"
#include "shell/options.h"

namespace m31::shell {

// `late`: what the session says between cells.
int run_prompt(runtime::Session& session, const Options& options, LateEvents& late);

}  // namespace m31::shell
