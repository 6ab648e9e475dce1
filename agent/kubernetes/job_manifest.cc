#include "agent/kubernetes/job_manifest.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace m31::agent {
namespace {

using Json = nlohmann::json;

// These meet the policy `restricted`, whatever user the image has.
constexpr const char* usual_pod = R"({
  "metadata": {"labels": {"app.kubernetes.io/name": "m31", "app.kubernetes.io/component": "agent"}},
  "spec": {
    "automountServiceAccountToken": false,
    "enableServiceLinks": false,
    "terminationGracePeriodSeconds": 5,
    "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}}}})";
constexpr const char* usual_container = R"({
  "workingDir": "/var/lib/m31",
  "resources": {"requests": {"cpu": "1"}, "limits": {"memory": "2Gi"}},
  "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]}}})";
// A request without a limit does not show in the control group.
constexpr const char* usual_variables = R"([
  {"name": "HOME", "value": "/var/lib/m31"},
  {"name": "M31_AGENT_CORES", "valueFrom": {"resourceFieldRef": {"resource": "requests.cpu"}}}])";
// If the pod ended without a failure, the Job would count it as done instead of replacing it.
constexpr const char* wait_for_ever = "trap 'exit 143' TERM INT; while :; do sleep 3600 & wait; done";

// Returns false if the list already has an item with the same value under `key`.
bool add_unless_given(Json& list, const Json& item, const char* key) {
  const auto is_same = [&](const Json& each) { return each.value(key, Json()) == item[key]; };
  if (std::any_of(list.begin(), list.end(), is_same)) return false;
  list.push_back(item);
  return true;
}

Json make_container(const Json& given, const runtime::KubernetesOptions& options) {
  Json container = Json::parse(usual_container);
  container.merge_patch(given);
  container["name"] = agent_container;
  container["command"] = {"sh", "-c", wait_for_ever};
  container.erase("args");
  if (!options.image.empty()) container["image"] = options.image;
  Json& resources = container["resources"];
  // As in any pod, a limit without a request is also the request.
  if (given.contains("/resources/limits/cpu"_json_pointer) && !given.contains("/resources/requests/cpu"_json_pointer))
    resources["requests"].erase("cpu");
  if (given.contains("/resources/requests/memory"_json_pointer) &&
      !given.contains("/resources/limits/memory"_json_pointer))
    resources["limits"]["memory"] = resources["requests"]["memory"];
  if (options.cores > 0) resources["requests"]["cpu"] = std::to_string(options.cores);
  if (options.cores > 0 && resources["limits"].contains("cpu"))
    resources["limits"]["cpu"] = std::to_string(options.cores);
  if (options.memory_bytes > 0)
    resources["requests"]["memory"] = resources["limits"]["memory"] = std::to_string(options.memory_bytes >> 20) + "Mi";
  for (const Json& variable : Json::parse(usual_variables)) add_unless_given(container["env"], variable, "name");
  return container;
}

Json make_pod(const Json& given, const std::string& job, const runtime::KubernetesOptions& options) {
  Json pod = Json::parse(usual_pod);
  for (const char* part : {"metadata", "spec"}) pod[part].merge_patch(given.value(part, Json::object()));
  for (const char* field : {"name", "generateName", "namespace"}) pod["metadata"].erase(field);
  pod["metadata"]["labels"][job_label] = job;
  Json& spec = pod["spec"];
  spec["restartPolicy"] = "Never";
  // As native sidecars, the further containers end with the agent's, so that the Job replaces the pod.
  for (Json& others = spec["containers"]; others.size() > 1; others.erase(1)) {
    others[1]["restartPolicy"] = "Always";
    spec["initContainers"].push_back(others[1]);
  }
  Json& container = spec["containers"][0];
  container = make_container(container.is_null() ? Json::object() : container, options);
  for (const auto& [name, path] : {std::pair("m31-home", "/var/lib/m31"), std::pair("m31-tmp", "/tmp")})
    if (add_unless_given(container["volumeMounts"], {{"name", name}, {"mountPath", path}}, "mountPath"))
      spec["volumes"].push_back({{"name", name}, {"emptyDir", Json::object()}});
  return pod;
}

}  // namespace

std::expected<std::string, std::string> job_manifest(const std::string& name, std::size_t pods,
                                                     const runtime::KubernetesOptions& options,
                                                     const std::string& pod) try {
  const Json given = pod.empty() ? Json{{"kind", "Pod"}} : Json::parse(pod);
  if (given.value("kind", "") != "Pod")
    return std::unexpected("the file of --pod has to hold one manifest of the kind Pod");
  const Json made = make_pod(given, name, options);
  if (!made["spec"]["containers"][0].contains("image"))
    return std::unexpected("the pods need an image: add --image, or name one in the first container of --pod");
  // With a limit for each index, a failure only delays the replacement of its own pod.
  const Json job = {{"apiVersion", "batch/v1"},
                    {"kind", "Job"},
                    {"metadata", {{"name", name}, {"labels", made["metadata"]["labels"]}}},
                    {"spec",
                     {{"completionMode", "Indexed"},
                      {"completions", pods},
                      {"parallelism", pods},
                      {"backoffLimit", INT32_MAX},
                      {"backoffLimitPerIndex", 10'000},
                      {"activeDeadlineSeconds", options.lease_s},
                      {"ttlSecondsAfterFinished", 0},
                      {"template", made}}}};
  return job.dump(-1, ' ', false, Json::error_handler_t::replace);
} catch (const Json::exception& error) {
  return std::unexpected("the file of --pod does not have the form of one Pod: " + std::string(error.what()));
}

}  // namespace m31::agent
