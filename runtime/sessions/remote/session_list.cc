#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/sessions/remote/remote_session.h"
#include "runtime/sessions/remote/session_claim.h"

namespace m31::runtime {

namespace {

DirectoryOptions agents_with_sessions(const std::string& connect) {
  if (connect.empty() && MemberFile().self()) return {.addresses = {{.kind = Address::Kind::member}}};
  return {parse_addresses(connect).value_or(std::vector<Address>())};
}

// Those of this machine need no agent, and are the same at all of its agents.
SessionList ask_for_sessions(Constellation& agents, bool lists_own, std::string_view which = {}) {
  SessionList list{.problems = agents.await_agents()};
  for (const AgentInfo& agent : agents.agents()) {
    lists_own |= agent.status.address.kind == Address::Kind::local;
    if (agent.status.state != WorkerStatus::State::ready || agent.status.address.kind == Address::Kind::local) continue;
    const auto answer = agents.ask(agent.status.name, Service::sessions, which);
    if (!answer) list.problems.push_back(agent.status.name + ": " + answer.error());
    for (SessionInfo& info :
         codec::decode<std::vector<SessionInfo>>(answer.value_or("")).value_or(std::vector<SessionInfo>()))
      list.sessions.emplace_back(agent.status.name, std::move(info));
  }
  if (lists_own)
    for (SessionInfo& info : list_sessions(which)) list.sessions.emplace_back("here", std::move(info));
  std::ranges::stable_sort(list.sessions, {}, [](const auto& each) { return each.first; });
  return list;
}

}  // namespace

SessionList find_sessions(const std::string& connect, bool only_with_jobs) {
  Constellation agents(agents_with_sessions(connect));
  return ask_for_sessions(agents, connect.empty(), only_with_jobs ? only_jobs : "");
}

std::expected<void, std::string> end_found_session(const std::string& connect, const std::string& name) {
  Constellation agents(agents_with_sessions(connect));
  const auto find = [&] {
    SessionList list = ask_for_sessions(agents, connect.empty());
    std::erase_if(list.sessions, [&](const auto& each) {
      return each.second.name != name && each.first + ":" + each.second.name != name;
    });
    return list.sessions;
  };
  const auto found = find();
  const bool asks_members =
      std::ranges::any_of(agents.agents(), [](const AgentInfo& each) { return each.member.has_value(); });
  if (found.empty() && asks_members && is_agent_name(name) && remove_stranded_session(name)) return {};
  if (found.empty()) return std::unexpected("no session is called " + printable(name) + ": see `m31sh sessions`");
  const auto& [agent, info] = found.front();
  if (found.size() > 1)
    return std::unexpected("several sessions have this name: specify one, as in `--end " + agent + ":" + name + "`");
  const auto ended = agent == "here" ? end_session(info.name) : agents.ask(agent, Service::end_session, info.name);
  if (!ended) return std::unexpected(ended.error());
  for (auto pause = std::chrono::milliseconds(5); !find().empty(); pause *= 2) {
    if (pause > std::chrono::seconds(6))
      return std::unexpected("the session did not end: run `kill -9 " + std::to_string(info.pid) + "` on its machine");
    std::this_thread::sleep_for(pause);
  }
  return {};
}

}  // namespace m31::runtime
