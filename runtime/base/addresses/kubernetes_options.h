// The options that follow `k8s:N` and `k8s:pod/NAME` in an address.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

// A launcher's reason for waiting begins so if the cluster has taken the agent's pod away.
inline constexpr std::string_view about_lost_pod = "its pod ";

struct KubernetesOptions {
  std::string image, in_namespace, context;
  std::string pod_file;                       // This is an absolute path.
  std::uint64_t cores = 0, memory_bytes = 0;  // They are 0 unless they were given.
  std::uint64_t lease_s = 180;

  static std::expected<KubernetesOptions, std::string> parse(const std::vector<std::string>& words);
  std::vector<std::string> words() const;
  // Returns `kubectl` with the options that choose the context and the namespace.
  std::vector<std::string> kubectl() const;
};

}  // namespace m31::runtime
