#include "runtime/execution/mappers/coordinator/agent_report.h"

#include <fmt/format.h>

#include <vector>

#include "runtime/base/concurrency/progress_text.h"

namespace m31::runtime {
namespace {

using Kind = AgentReport::Kind;
constexpr std::size_t listed_agents_max = 4;

std::string listed(std::vector<std::string> names) {
  if (const std::size_t count = names.size(); count > listed_agents_max) {
    names.resize(listed_agents_max - 1);
    names.push_back(fmt::format("{} more", count - names.size()));
  }
  if (names.size() == 1) return names[0];
  return fmt::format("{} and {}", fmt::join(names.begin(), names.end() - 1, ", "), names.back());
}

// The saving assumes that all cores are equally fast.
std::string predicate(Kind kind, bool is_one, unsigned cores, const FlowSize& flow) {
  const char *const ending = is_one ? "s" : "", *const is = is_one ? "is" : "are", *const does = is_one ? "does" : "do";
  const char* const texts = flow.has_objects ? "objects" : "files";
  const std::string blocks =
      fmt::format("so {} {} sent blocks{}", is_one ? "it" : "they", is, flow.cores_here > 0 ? " if that pays" : "");
  switch (kind) {
    case Kind::shares:
      return fmt::format("read{} the same {}, so about {} need not pass through this machine", ending, texts,
                         size_text(flow.bytes / (cores + flow.cores_here) * cores));
    case Kind::lacks_files:
      return fmt::format("{} not see the same {}, {}", does, texts, blocks);
    case Kind::gives_no_login:
      return fmt::format("allow{} no login, {}", ending, blocks);
    case Kind::is_not_told:
      return fmt::format("cannot be given an address of the input, {}", blocks);
    case Kind::shares_cores:
      return fmt::format("{} not used, because the shell uses all cores of this machine", is);
    case Kind::runs_no_program:
      return fmt::format("{} not used, because running a program needs the role `login`", is);
    case Kind::is_silent:
      break;
  }
  return "did not answer";
}

}  // namespace

std::string describe_agents(std::span<const AgentReport> agents, const FlowSize& flow) {
  std::vector<std::string> clauses;
  for (auto kind = Kind::shares; kind <= Kind::is_silent; kind = static_cast<Kind>(static_cast<int>(kind) + 1)) {
    std::vector<std::string> names;
    unsigned cores = 0;
    for (const AgentReport& agent : agents) {
      if (agent.kind != kind) continue;
      names.push_back(agent.name);
      cores += std::max(1U, agent.cores);
    }
    if (!names.empty()) clauses.push_back(listed(names) + " " + predicate(kind, names.size() == 1, cores, flow));
  }
  return fmt::format("{}", fmt::join(clauses, "; "));
}

}  // namespace m31::runtime
