// The manifest of the Job for `k8s:N`. It is pure, and all text goes through a JSON writer.
#pragma once

#include <expected>
#include <string>

#include "runtime/base/addresses/kubernetes_options.h"

namespace m31::agent {

inline constexpr const char* agent_container = "agent";
inline constexpr const char* job_label = "m31-job";  // The pods have the name of their Job under it.

// `pod` is the file of `--pod` as JSON, or is empty.
std::expected<std::string, std::string> job_manifest(const std::string& name, std::size_t pods,
                                                     const runtime::KubernetesOptions& options, const std::string& pod);

}  // namespace m31::agent
