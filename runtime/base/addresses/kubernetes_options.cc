#include "runtime/base/addresses/kubernetes_options.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include "kernel/base/strings.h"
#include "runtime/base/addresses/address.h"

namespace m31::runtime {
namespace {

// The units are powers of 1,024, however they are spelt, as for `m31d --memory`.
std::optional<std::uint64_t> bytes_of_size(std::string_view text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::optional<std::uint32_t> number = whole_number<std::uint32_t>(text.substr(0, digits));
  std::string unit(text.substr(digits));
  std::ranges::transform(unit, unit.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  const std::size_t power = unit.empty() ? std::string_view::npos : std::string_view("mgt").find(unit[0]);
  if (!number || *number >= 1U << 22 || power == std::string_view::npos) return std::nullopt;
  unit.erase(0, 1);
  if (!unit.empty() && unit != "b" && unit != "i" && unit != "ib") return std::nullopt;
  return std::uint64_t{*number} << (20 + 10 * power);
}

std::string absolute_file(const std::string& path) {
  const char* const home = std::getenv("HOME");
  std::error_code ignored;
  return std::filesystem::absolute(path.starts_with("~/") && home ? home + path.substr(1) : path, ignored).string();
}

std::expected<void, std::string> set_option(KubernetesOptions& options, std::string_view name,
                                            const std::string& value) {
  const auto set = [&](std::uint64_t& to, std::optional<std::uint64_t> number, std::uint64_t least, std::uint64_t most,
                       const char* wanted) -> std::expected<void, std::string> {
    to = number.value_or(0);
    if (to >= least && to <= most) return {};
    return std::unexpected(std::string(name) + " of k8s: takes " + wanted + ", not `" + printable(value) + "`");
  };
  const std::optional<std::uint64_t> number = whole_number<std::uint64_t>(value);
  if (name == "--cores") return set(options.cores, number, 1, 4096, "a whole number from 1");
  if (name == "--memory")
    return set(options.memory_bytes, bytes_of_size(value), 64 << 20, UINT64_MAX, "a size from 64MB, such as 8GB");
  if (name == "--lease") return set(options.lease_s, number, 6, 604'800, "a number of seconds from 6");
  std::string* const text = name == "--image"                       ? &options.image
                            : name == "--namespace" || name == "-n" ? &options.in_namespace
                            : name == "--context"                   ? &options.context
                            : name == "--pod"                       ? &options.pod_file
                                                                    : nullptr;
  if (!text)
    return std::unexpected("`" + printable(name) +
                           "` is not an option of k8s: write --image, --cores, --memory, --namespace, --context, --pod "
                           "or --lease, and put other addresses before it");
  if (value.empty() || value.starts_with("--")) return std::unexpected(std::string(name) + " of k8s: needs a value");
  *text = text == &options.pod_file ? absolute_file(value) : value;
  return {};
}

}  // namespace

std::expected<KubernetesOptions, std::string> KubernetesOptions::parse(const std::vector<std::string>& words) {
  KubernetesOptions options;
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::string_view word = words[at], name = word.substr(0, word.find('='));
    std::string value(word.substr(std::min(word.size(), name.size() + 1)));
    if (name == word && at + 1 < words.size()) value = words[++at];
    if (auto done = set_option(options, name, value); !done) return std::unexpected(done.error());
  }
  return options;
}

std::vector<std::string> KubernetesOptions::words() const {
  std::vector<std::string> all = kubectl();
  all.front() = "--lease=" + std::to_string(lease_s);
  if (!image.empty()) all.push_back("--image=" + image);
  if (!pod_file.empty()) all.push_back("--pod=" + pod_file);
  if (cores > 0) all.push_back("--cores=" + std::to_string(cores));
  if (memory_bytes > 0) all.push_back("--memory=" + std::to_string(memory_bytes >> 20) + "MB");
  return all;
}

std::vector<std::string> KubernetesOptions::kubectl() const {
  std::vector<std::string> all{"kubectl"};
  if (!context.empty()) all.push_back("--context=" + context);
  if (!in_namespace.empty()) all.push_back("--namespace=" + in_namespace);
  return all;
}

}  // namespace m31::runtime
