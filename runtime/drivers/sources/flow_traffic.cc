#include "runtime/drivers/sources/flow_traffic.h"

#include <fmt/format.h>

#include <vector>

#include "runtime/base/concurrency/progress_text.h"

namespace m31::runtime {

void FlowTraffic::add(const std::string& node, Way way, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  (way == Way::sent ? sent_ : way == Way::decoded ? decoded_ : read_there_)[node] += bytes;
}

std::string FlowTraffic::text(std::size_t named_max) const {
  std::vector<std::string> phrases;
  const auto describe = [&](const std::map<std::string, std::uint64_t>& nodes, const char* one, const char* many) {
    std::uint64_t total = 0;
    for (const auto& [name, bytes] : nodes) {
      total += bytes;
      if (nodes.size() <= named_max) phrases.push_back(fmt::format(fmt::runtime(one), name, size_text(bytes)));
    }
    if (nodes.size() > named_max) phrases.push_back(fmt::format(fmt::runtime(many), nodes.size(), size_text(total)));
  };
  const std::lock_guard lock(mutex_);
  describe(read_there_, "{} read {} itself", "{} nodes read {} themselves");
  describe(decoded_, "{} decoded {}", "{} nodes decoded {}");
  describe(sent_, "{} was sent {}", "{} nodes were sent {}");
  return fmt::format("{}", fmt::join(phrases, ", "));
}

}  // namespace m31::runtime
