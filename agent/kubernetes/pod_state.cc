#include "agent/kubernetes/pod_state.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "agent/kubernetes/job_manifest.h"
#include "agent/kubernetes/kubectl.h"
#include "kernel/base/strings.h"

namespace m31::agent {
namespace {

using Json = nlohmann::json;
using Kind = runtime::PodNews::Kind;

Json parsed(std::string_view text) { return Json::parse(text, nullptr, false); }

// Returns null if there is no such part.
const Json& part_of(const Json& whole, std::initializer_list<const char*> path) {
  static const Json nothing;
  const Json* part = &whole;
  for (const char* key : path) part = part->is_object() && part->contains(key) ? &(*part)[key] : &nothing;
  return *part;
}

std::string text_at(const Json& whole, std::initializer_list<const char*> path) {
  const Json& part = part_of(whole, path);
  return part.is_string() ? one_line(part.get_ref<const std::string&>()) : part.is_number() ? part.dump() : "";
}

const Json& item_with(const Json& list, const char* key, std::string_view value) {
  const auto item =
      std::find_if(list.begin(), list.end(), [&](const Json& each) { return text_at(each, {key}) == value; });
  return item == list.end() ? part_of(list, {""}) : *item;
}

std::string reason_and_message(const Json& about) {
  const std::string reason = text_at(about, {"reason"}), message = text_at(about, {"message"});
  return reason + (reason.empty() || message.empty() ? "" : ": ") + message;
}

// Returns what follows the pod's name in the report of its loss, or "" if it has not ended.
std::string why_ended(const Json& pod, const Json& state, bool is_deleted) {
  const Json &status = part_of(pod, {"status"}), &end = part_of(state, {"terminated"});
  const Json& disruption = item_with(part_of(status, {"conditions"}), "type", "DisruptionTarget");
  const std::string phase = text_at(status, {"phase"});
  const bool is_deleting = is_deleted || !part_of(pod, {"metadata", "deletionTimestamp"}).is_null();
  if (!is_deleting && end.is_null() && phase != "Failed" && phase != "Succeeded") return "";
  if (text_at(end, {"reason"}) == "OOMKilled")
    return "ran out of memory (OOMKilled) at its limit of " +
           text_at(item_with(part_of(pod, {"spec", "containers"}), "name", agent_container),
                   {"resources", "limits", "memory"}) +
           ": raise --memory";
  if (!text_at(status, {"reason"}).empty()) return "has failed (" + reason_and_message(status) + ")";
  if (text_at(disruption, {"status"}) == "True") return "was stopped (" + reason_and_message(disruption) + ")";
  return is_deleting ? "was deleted" : "has ended with status " + text_at(end, {"exitCode"});
}

// The kubelet keeps trying in these states, but a person has to act, unless the pulls were only too many at once.
bool is_stuck(const Json* wait) {
  const std::string reason = text_at(*wait, {"reason"}), message = text_at(*wait, {"message"});
  const bool is_throttled = message.contains("QPS exceeded") || message.contains("toomanyrequests");
  return (reason.contains("Image") && !is_throttled) || reason.starts_with("CreateContainer") ||
         reason == "RunContainerError";
}

void describe_wait(const Json& pod, const Json& state, PodState& result) {
  const Json& status = part_of(pod, {"status"});
  const Json& scheduled = item_with(part_of(status, {"conditions"}), "type", "PodScheduled");
  std::vector<const Json*> waits{&part_of(state, {"waiting"})};
  for (const Json& container : part_of(status, {"initContainerStatuses"}))
    waits.push_back(&part_of(container, {"state", "waiting"}));
  const auto stuck = std::ranges::find_if(waits, is_stuck);
  if (stuck != waits.end()) {
    result.news = {Kind::fails, "a pod cannot start (" + reason_and_message(**stuck) + "): check --image and --pod"};
  } else if (text_at(scheduled, {"status"}) == "False") {
    const std::string why = text_at(scheduled, {"message"});
    result.news.text = "no node has room for its pod (" + why.substr(0, why.find(". ")) + ")";
  } else {
    result.news.text = "the pod is starting";
    result.may_have_event = !scheduled.is_null();
  }
}

}  // namespace

std::optional<std::string> take_object(std::string& text) {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string && c == '\\') ++at;
    if (is_in_string || (c != '{' && c != '}')) continue;
    depth = c == '{' ? depth + 1 : depth - std::min<std::size_t>(depth, 1);
    if (depth > 0) continue;
    std::string object = text.substr(0, at + 1);
    text.erase(0, at + 1);
    return object;
  }
  return std::nullopt;
}

std::optional<PodState> state_of_pod(std::string_view watch_event) {
  const Json event = parsed(watch_event);
  const Json& pod = part_of(event, {"object"});
  const auto index = whole_number<std::uint32_t>(
      text_at(pod, {"metadata", "annotations", "batch.kubernetes.io/job-completion-index"}));
  if (!index) return std::nullopt;
  PodState result{.name = text_at(pod, {"metadata", "name"})};
  const Json& state =
      part_of(item_with(part_of(pod, {"status", "containerStatuses"}), "name", agent_container), {"state"});
  const Json& end = part_of(state, {"terminated"});
  const std::string why = why_ended(pod, state, text_at(event, {"type"}) == "DELETED");
  result.has_ended = !why.empty();
  result.is_kept_running = !end.is_null() && part_of(pod, {"metadata", "deletionTimestamp"}).is_null() &&
                           std::ranges::any_of(part_of(pod, {"status", "containerStatuses"}), [](const Json& each) {
                             return !part_of(each, {"state", "running"}).is_null();
                           });
  if (const std::string reason = text_at(end, {"reason"}); reason == "StartError" || reason == "ContainerCannotRun")
    result.news = {Kind::fails,
                   "a pod cannot start (" + reason_and_message(end) + "): its image needs `sh` and `sleep`"};
  else if (result.has_ended)
    result.news = {Kind::was_lost, std::string(runtime::about_lost_pod) + result.name + " " + why};
  else if (!part_of(state, {"running"}).is_null())
    result.news = {Kind::runs, result.name};
  else
    describe_wait(pod, state, result);
  result.news.index = *index;
  return result;
}

std::string latest_message(std::string_view list_of_events) {
  const Json list = parsed(list_of_events);
  std::string latest_time, message;
  for (const Json& event : part_of(list, {"items"})) {
    const std::string time = text_at(event, {"lastTimestamp"});
    if (time < latest_time) continue;
    latest_time = time;
    message = text_at(event, {"message"});
  }
  return message;
}

JobState state_of_job(std::string_view job) {
  const Json whole = parsed(job);
  const auto has = [&](std::string_view condition) {
    return text_at(item_with(part_of(whole, {"status", "conditions"}), "type", condition), {"status"}) == "True";
  };
  return {text_at(whole, {"metadata", "namespace"}), has("Failed") || has("FailureTarget") || has("Complete")};
}

}  // namespace m31::agent
