// $XDG_CONFIG_HOME/m31/config.m31: the first cell of a person's prompt. Scripts and pipes never read it.
#pragma once

#include "runtime/session.h"

namespace m31::shell {

// What is wrong with it is told to `sink`, and the prompt comes all the same.
void run_config(runtime::Session& session, const runtime::EventSink& sink);

}  // namespace m31::shell
