// What a front end is told of a program that was refused or that failed: name, message, and the diagnostics as a terminal would show them,
// in colour.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "runtime/session.h"

namespace m31::jupyter {

// Of a diagnostics event that is not ok, or an error event: {ename, evalue, traceback}.
nlohmann::json error_content(const runtime::Event& event);
nlohmann::json interrupted_content();
// Returns the content of the reply to a request that has failed outside a program.
nlohmann::json error_reply(std::string name, std::string message);
// Of warnings, for stderr.
std::string warnings_text(const runtime::Event& event);

}  // namespace m31::jupyter
