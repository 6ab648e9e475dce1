// Reads what kubectl prints about pods, Jobs and events. These functions are pure, and accept any text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/cluster/launchers/kubernetes_jobs.h"

namespace m31::agent {

struct PodState {
  std::string name;
  runtime::PodNews news;         // It has no command.
  bool has_ended = false;        // It will not run again.
  bool is_kept_running = false;  // Its agent has ended, but another container has not.
  bool may_have_event = false;   // It waits for something that only its events name, such as a volume.
};

// Removes the first JSON object from the text and returns it, once it is complete.
std::optional<std::string> take_object(std::string& text);
std::optional<PodState> state_of_pod(std::string_view watch_event);
std::string latest_message(std::string_view list_of_events);  // Returns "" if there is none.

struct JobState {
  std::string in_namespace;
  bool has_ended = false;
};
JobState state_of_job(std::string_view job);

}  // namespace m31::agent
