// Asks every agent whether it sees the files of a flow, for `explain`.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/execution/mappers/coordinator/flow_sharing.h"

namespace m31::runtime {

struct SurveyOptions {
  bool uses_this_machine = false;  // Agents on this machine work on flows too.
  unsigned cores_here = 0;
};

// Calls `done` with the text of agent_report.h, within three seconds. I/O thread.
void survey_agents(IoThread& io, Constellation& constellation, std::shared_ptr<FlowSharing> sharing,
                   const SurveyOptions& options, std::function<void(std::string)> done);

}  // namespace m31::runtime
