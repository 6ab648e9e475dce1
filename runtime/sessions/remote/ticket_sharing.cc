#include "runtime/sessions/remote/ticket_sharing.h"

#include <fmt/format.h>

#include <set>

#include "kernel/data/codec.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/sessions/remote/session_folder.h"

namespace m31::runtime {

SharedTicket share_ticket(Constellation& agents, const attach::Durable& session) {
  SharedTicket shared;
  if (session.ticket.empty()) return shared;
  agents.await_agents();
  std::set<std::string> machines{std::to_string(session.machine)};
  std::vector<WorkerStatus> members;
  for (const AgentInfo& agent : agents.agents())
    if (agent.member) members.push_back(agent.status);
  for (std::string& name : agents.members_behind())
    members.push_back({.state = WorkerStatus::State::ready, .name = std::move(name)});
  for (const WorkerStatus& member : members) {
    const std::string& name = member.name;
    // An agent reads a request before it refuses it, so a harmless one has to find out whether logins are allowed.
    const auto listed = member.state == WorkerStatus::State::ready ? agents.ask(name, Service::sessions, {})
                                                                   : std::unexpected(member.text());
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

// A member that is silent, or has another build, could not adopt a session either.
std::map<std::string, KeyHolders> key_holders(Constellation& members, bool asks_this_machine) {
  std::map<std::string, KeyHolders> sessions;
  const Key own_key = MemberFile().own_key();
  for (const AgentInfo& agent : members.agents()) {
    const WorkerStatus& status = agent.status;
    if (!agent.member || status.state != WorkerStatus::State::ready || !status.other_build.empty()) continue;
    if (agent.member == own_key && !asks_this_machine) continue;
    const auto kept =
        codec::decode<std::vector<KeptSession>>(members.ask(status.name, Service::kept_sessions, {}).value_or(""));
    for (const auto& [name, is_owner] : kept.value_or(std::vector<KeptSession>())) {
      if (is_owner)
        sessions[name].owner = status.name;
      else
        sessions[name].heirs.push_back(status.name);
    }
  }
  return sessions;
}

void warn_of_ending_sessions(Constellation& members, std::string_view program, std::string_view cause) {
  members.await_agents();
  std::vector<std::string> names;
  for (const auto& [name, holders] : key_holders(members, true)) names.push_back(printable(name));
  if (!names.empty())
    fmt::print(stderr, "{}: warning: {} ends the durable sessions of the store: {}\n", program, cause,
               fmt::join(names, ", "));
}

}  // namespace m31::runtime
