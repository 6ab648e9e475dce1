// Answers the lookups of the mappers on a depot's machine, or of its shell, by asking the depots that have the shards.
#pragma once

#include "runtime/execution/depots/agent/task_runner.h"

namespace m31::runtime::depot {

std::string answer_lookup(Depot& depot, std::string_view lookup);  // It waits for them. Thread: any.

}  // namespace m31::runtime::depot
