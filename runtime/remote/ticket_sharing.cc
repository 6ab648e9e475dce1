#include "runtime/remote/ticket_sharing.h"

#include <fmt/format.h>

#include <set>

#include "runtime/constellation/constellation.h"

namespace m31::runtime {

SharedTicket share_ticket(Constellation& agents, const attach::Durable& session) {
  SharedTicket shared;
  if (session.ticket.empty()) return shared;
  agents.await_agents();
  std::set<std::string> machines{std::to_string(session.machine)};
  for (const AgentInfo& agent : agents.agents()) {
    const std::string& name = agent.status.name;
    if (!agent.member) continue;
    // An agent reads a request before it refuses it, so a harmless one has to find out whether logins are allowed.
    const auto listed = agent.status.state == WorkerStatus::State::ready ? agents.ask(name, Service::sessions, {})
                                                                         : std::unexpected(agent.status.text());
    const auto machine = listed ? agents.ask(name, Service::keep_session, session.ticket) : listed;
    if (!machine)
      shared.problems.push_back(name + ": " + machine.error());
    else if (machines.insert(*machine).second)
      shared.keepers.push_back(name);
  }
  std::ranges::sort(shared.keepers);
  return shared;
}

std::string describe_durability(const std::string& name, const attach::Durable& session, const SharedTicket& shared) {
  if (session.ticket.empty()) return name + " is durable on its machine; only a session with `--store shared` can move";
  if (!shared.keepers.empty())
    return fmt::format("{} is durable; it can move to {}", name, fmt::join(shared.keepers, ", "));
  return name + " is durable, but no other member can adopt it" +
         (shared.problems.empty() ? "" : " (" + printable(shared.problems.front()) + ")");
}

}  // namespace m31::runtime
