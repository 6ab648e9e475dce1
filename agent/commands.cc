#include "agent/commands.h"

#include <fmt/format.h>

#include <iostream>
#include <set>
#include <sstream>

#include "agent/session_moves.h"
#include "agent/store_commands.h"
#include "kernel/data/codec.h"
#include "runtime/base/concurrency/text_columns.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/sessions/remote/session_folder.h"

namespace m31::agent {

using namespace runtime;

namespace {

constexpr const char* no_agent_here = "no agent is running on this machine: start one with `m31d &`";
constexpr auto gossip_wait = std::chrono::seconds(2);

DirectoryOptions all_members() {
  return {.addresses = {{.kind = Address::Kind::member}}, .accepts_other_builds = true};
}
DirectoryOptions local_agents() { return {.addresses = {Address{}}, .accepts_other_builds = true}; }
bool is_ready(const AgentInfo& agent) { return agent.status.state == WorkerStatus::State::ready; }

std::expected<DirectoryOptions, std::string> parse_invitation(const std::string& text) {
  const std::size_t slash = text.rfind('/');
  const auto address = parse_address(text.substr(0, slash));
  const auto secret = parse_key(text.substr(slash + 1));
  if (!address || !secret || address->kind != Address::Kind::curve)
    return std::unexpected(
        "the invitation is incomplete or malformed: run `m31d invite` on a member to get one of the form "
        "m31://HOST:PORT/KEY/SECRET");
  return DirectoryOptions{.addresses = {*address}, .keys = key_pair_of(*secret), .accepts_other_builds = true};
}

bool has_other_build(const AgentInfo& agent) { return is_ready(agent) && !agent.status.other_build.empty(); }

std::string state_cell(const AgentInfo& agent) {
  if (has_other_build(agent)) return agent.is_draining ? "draining, other build" : "other build";
  return is_ready(agent) ? agent.state_text() : "unreachable";
}

std::vector<std::string> status_row(const Member& member, const AgentInfo* agent) {
  const bool answers = agent && is_ready(*agent);
  return {member.name,
          agent ? state_cell(*agent) : "shell",
          answers ? std::to_string(agent->load.cores) : "-",
          roles_text(member.roles),
          member.labels.empty() ? "-" : fmt::format("{}", fmt::join(member.labels, ",")),
          answers && (member.address.empty() || agent->status.address.kind == Address::Kind::relay)
              ? agent->status.address.text()
          : member.address.empty() ? "-"
                                   : member.address};
}

Done prepare_departure(Constellation& peers, const Member& going, Member::State state, bool is_forced) {
  if (is_forced || state != Member::State::left) {
    for (const auto& [session, owner] : sessions_without_heir(peers))
      if (owner == going.name)
        fmt::print(stderr,
                   "m31d: warning: the durable session {0} stops, because no other member can adopt it; `m31sh "
                   "sessions --end {0}` frees its name\n",
                   session);
    return is_forced ? Done() : release_from_store(going, false);
  }
  const std::vector<std::string> sessions = own_shared_sessions();
  Done done = find_heirs(peers, sessions);
  if (done) done = release_from_store(going, true);
  if (!done || sessions.empty()) return done;
  done = hand_over(peers, sessions);
  return done ? release_from_store(going, true) : done;  // The store may have seated it again meanwhile.
}

}  // namespace

std::expected<Membership, std::string> ask_to_join(const DirectoryOptions& invitation, const Member& self) {
  Constellation inviter(invitation);
  inviter.await_each(is_ready, std::chrono::milliseconds(500));  // it may still be opening its port
  if (const auto problems = inviter.await_agents(); !problems.empty())
    return std::unexpected(problems[0].contains(unknown_key) ? std::string(invitation_is_over) : problems[0]);
  const auto answer = inviter.ask("", Service::join, self.line());
  if (!answer) return std::unexpected(answer.error());
  auto list = Membership::parse(*answer);
  if (!list || !list->find(self.key)) return std::unexpected("the inviting agent sent a malformed reply");
  return *list;
}

Done print_key() {
  const auto keys = load_own_keys();
  if (!keys) return std::unexpected(keys.error());
  std::puts(key_text(keys->public_key).c_str());
  return {};
}

Done admit(const Key& key, const std::string& name, bool may_log_in) {
  if (MemberFile().list().is_removed(key))
    return std::unexpected("that key was removed from the constellation: use `m31d invite` to let it join again");
  if (auto admitted = admit_key(key, name, may_log_in); !admitted) return admitted;
  fmt::print("admitted: the key was added to {}\n", state_path("keys"));
  return {};
}

Done invite(const InviteRequest& request) {
  Constellation local(local_agents());
  const std::vector<std::string> problems = local.await_agents();
  for (const AgentInfo& agent : local.agents()) {
    if (agent.status.address.kind != Address::Kind::local) continue;
    const auto invitation = local.ask(agent.status.name, Service::invite, codec::encode(request));
    if (!invitation) return std::unexpected(invitation.error());
    if (invitation->empty()) continue;
    std::puts(invitation->c_str());
    if (::isatty(STDOUT_FILENO) == 1)
      fmt::print(
          "This invitation (roles: {}) can be used once within {} s. On the other machine, run one of:\n"
          "  m31d --join INVITATION &    to share its cores (add --allow-login to share its programs and files)\n"
          "  m31d join INVITATION        to use the other machines without sharing its own cores\n",
          roles_text(request.roles), request.seconds);
    return {};
  }
  return std::unexpected(problems.size() > 1 ? problems[0] : no_agent_here);
}

Done join(std::string invitation, const std::string& name, bool starts_agent) {
  if (invitation == "-") std::cin >> invitation;
  const auto options = parse_invitation(invitation);
  const auto keys = load_own_keys();
  if (!options || !keys) return std::unexpected(!options ? options.error() : keys.error());
  const Key& inviter = options->addresses[0].key;
  if (inviter == keys->public_key)
    return std::unexpected(
        "this machine has the same key as the inviting machine: if they share a home directory, set XDG_STATE_HOME to "
        "a different directory on each");
  MemberFile members;
  const bool is_another = !members.list().all().contains(inviter);
  if (members.self() && members.list().all().size() > 1 && is_another)
    return std::unexpected("this machine is a member of another constellation: run `m31d leave` first");
  const auto told = ask_to_join(*options, {.key = keys->public_key, .name = name, .has_agent = starts_agent});
  if (!told && starts_agent && members.peer(inviter)) return {};  // the same command again, after a restart
  if (!told) return std::unexpected(told.error());
  if (is_another && (members.self() || members.list().is_removed(keys->public_key)))
    ::unlink(state_path("allow-login").c_str());  // it was given to the former constellation
  if (auto noted = is_another ? note_other_constellation() : Done(); !noted) return noted;
  if (auto kept = members.update([&](Membership& list) { list = *told; }); !kept || starts_agent) return kept;
  Constellation(all_members()).await_each(is_ready, gossip_wait);
  const Member* known = told->find(inviter);
  fmt::print("joined as {}:  m31sh --connect {}\n", members.self()->name, known ? known->name : "NAME");
  return {};
}

Done set_state(const std::string& name, Member::State state, bool is_forced) {
  MemberFile members;
  if (!members.self()) return std::unexpected(members.why_no_member());
  if (!name.empty() && name != members.self()->name && (~members.self()->roles & (run_role | work_role)))
    return std::unexpected(
        "only a member with the roles run and work can drain or remove another member: see `m31d status`");
  const Member* const going = name.empty() ? members.self() : members.list().named(name);
  Constellation peers(all_members());
  peers.await_agents();
  if (going && state >= Member::State::left)
    if (auto prepared = prepare_departure(peers, *going, state, is_forced); !prepared) return prepared;
  Member member;
  auto written = members.update([&](Membership& list) {
    const Member* found = name.empty() ? list.find(members.own_key()) : list.named(name);
    if (!found) return;
    member = *found;
    member.state = state;
    list.change(member);
  });
  if (!written) return written;
  if (member.name.empty())
    return std::unexpected("there is no member named " + printable(name) + ": see `m31d status`");
  const auto has_heard = [&](const AgentInfo& agent) {
    const auto told = agent.told->all().find(member.key);
    return told != agent.told->all().end() && told->second.state == state;
  };
  // One that is reached through a relay hears it from there, even after this machine has left.
  std::set<std::string> unreached;
  for (const AgentInfo& agent : peers.agents())
    if (!is_ready(agent) && !has_heard(agent)) unreached.insert(agent.status.name);
  peers.await_each([&](const AgentInfo& agent) { return has_heard(agent) || !is_ready(agent); }, gossip_wait);
  for (const AgentInfo& agent : peers.agents())
    if (!has_heard(agent) && (state != Member::State::left || is_ready(agent))) unreached.insert(agent.status.name);
  unreached.erase(member.name);
  if (state == Member::State::left) {
    for (const char* file : {"listen", "allow-login", "shared-secret"}) ::unlink(state_path(file).c_str());
    forget_sessions_of_others();
  }
  fmt::print("{}: {}\n", member.name, member.state_text());
  if (!unreached.empty())
    fmt::print(stderr, "m31d: warning: could not reach {}; they will get the change when they next contact a member\n",
               fmt::join(unreached, ", "));
  return {};
}

Done remove(const std::string& name) {
  const auto was_admitted = remove_admitted(name);
  if (!was_admitted) return std::unexpected(was_admitted.error());
  if (!*was_admitted || MemberFile().list().named(name)) return set_state(name, Member::State::removed);
  fmt::print("{}: removed\n", name);
  return {};
}

Done print_log(const std::string& name) {
  Constellation agents(name.empty() || !MemberFile().self() ? local_agents() : all_members());
  agents.await_agents();
  const auto text = agents.has_agents() ? agents.ask(name, Service::log, {}) : std::unexpected(no_agent_here);
  if (!text) return std::unexpected(text.error());
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);) std::puts(printable(line).c_str());
  return {};
}

Done print_status() {
  const bool is_member = MemberFile().self();
  Constellation constellation(is_member ? all_members() : local_agents());
  std::vector<std::string> problems = constellation.await_agents(std::chrono::seconds(12));
  const std::vector<AgentInfo> agents = constellation.agents();
  const MemberFile members;
  std::vector<std::vector<std::string>> rows;
  for (const auto& [key, member] : members.list().all()) {
    const auto agent = std::ranges::find(agents, std::optional(key), &AgentInfo::member);
    if (is_member && !member.is_gone()) rows.push_back(status_row(member, agent == agents.end() ? nullptr : &*agent));
  }
  for (const AgentInfo& agent : agents)
    if (!is_member) rows.push_back(status_row({.name = agent.status.name, .labels = agent.labels}, &agent));
  std::ranges::sort(rows);
  fmt::print("{}", text_columns({"name", "state", "cores", "roles", "labels", "address"}, rows));
  for (const AgentInfo& agent : agents)
    if (has_other_build(agent))
      fmt::print("{} has m31 {}, and this program is {}: a shell can only run programs on agents of its own build\n",
                 agent.status.name, agent.status.other_build, build_id());
  if (!members.self()) std::puts(members.why_no_member().c_str());
  std::fflush(stdout);
  if (problems.empty()) return {};
  return std::unexpected(fmt::format("{}", fmt::join(problems, "\nm31d: ")));
}

}  // namespace m31::agent
