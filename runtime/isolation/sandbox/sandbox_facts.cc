#include "runtime/isolation/sandbox/sandbox_facts.h"

#include <fmt/format.h>

#include "runtime/isolation/sandbox/attenuation.h"

namespace m31::runtime {
namespace {

std::string grant_text(const Sandbox& sandbox, const std::string& name) {
  std::vector<std::string> limits;
  bool writes = true;
  for (const Attenuation* restriction : sandbox.attenuations(name)) {
    writes = writes && restriction->writes();
    if (const store::View& view = restriction->view(); !view.is_present())
      limits.push_back(view.branch.empty() ? "as it was earlier" : "on the branch " + view.branch);
    for (const std::vector<std::string>& names : restriction->only())
      limits.push_back(fmt::format("only {}", fmt::join(names, ", ")));
  }
  if (!writes) limits.insert(limits.begin(), "read-only");
  return limits.empty() ? name : fmt::format("{} ({})", name, fmt::join(limits, "; "));
}

std::string grants_text(const Sandbox& sandbox) {
  if (sandbox.is_revoked()) return "nothing, because it was revoked";
  if (sandbox.only_limits()) return "all that the session has";
  std::vector<std::string> grants = sandbox.names_granted();
  for (std::string& grant : grants) grant = grant_text(sandbox, grant);
  return grants.empty() ? "nothing" : fmt::format("{}", fmt::join(grants, ", "));
}

}  // namespace

std::vector<std::pair<std::string, std::string>> facts_of(const Sandbox& sandbox, bool with_use) {
  std::vector<std::pair<std::string, std::string>> facts{{"grants", grants_text(sandbox)}};
  for (std::size_t i = 0; i < resource_count; ++i) {
    const auto resource = static_cast<Resource>(i);
    const std::int64_t limit = sandbox.least(resource);
    const bool has_use = with_use && resource != Resource::wall && resource != Resource::stack;
    const std::int64_t used = has_use ? sandbox.used(resource) : 0;
    if (limit == INT64_MAX && used == 0) continue;
    const std::string most = limit == INT64_MAX ? "no limit" : "at most " + amount_text(resource, limit);
    facts.emplace_back(name_of(resource), has_use ? most + ", " + amount_text(resource, used) + " used" : most);
  }
  if (const Sandbox* const ended = sandbox.over()) facts.emplace_back("ended", ended->end_message());
  return facts;
}

}  // namespace m31::runtime
