#include "runtime/sessions/session/connect_command.h"

#include <fmt/format.h>

#include "runtime/base/io/descriptor_limit.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/top/numbers.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds interrupt_checked_every{20}, wait_reported_after{1500};
constexpr std::size_t descriptors_per_agent = 8, named_nodes_max = 8;

std::string_view without_white_space(std::string_view text) {
  constexpr std::string_view white = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(white), text.size()));
  return text.substr(0, text.find_last_not_of(white) + 1);
}

std::expected<std::vector<Address>, std::string> addresses_in(std::string_view agents) {
  if (agents.size() > 1 && agents.front() == agents.back() && (agents[0] == '"' || agents[0] == '\''))
    agents = agents.substr(1, agents.size() - 2);
  if (agents.contains('\n')) return std::unexpected("`:connect` must be the only line of its cell");
  if (is_blank_list(agents))
    return std::unexpected(
        "`:connect` needs machines, as in `:connect ssh:big`, `:connect local` or `:connect slurm:4`");
  NodeOptions chosen;
  if (const auto valid = choose_agents(std::string(agents), {}, chosen); !valid) return std::unexpected(valid.error());
  return parse_addresses(chosen.connect);
}

bool is_settled(const AgentInfo& agent) {
  return !agent.is_requested || agent.status.state != WorkerStatus::State::connecting;
}

// Returns false after Ctrl-C.
bool await_new_agents(SessionState& session, Constellation& agents, const EventSink& sink) {
  SteadyTime report_at = deadline_after(wait_reported_after);
  for (; !session.interrupted; agents.await_each(is_settled, interrupt_checked_every)) {
    const std::vector<AgentInfo> all = agents.agents();
    const auto awaited = std::ranges::find_if_not(all, is_settled);
    if (awaited == all.end()) return true;
    if (std::chrono::steady_clock::now() < report_at) continue;
    report_at = SteadyTime::max();
    sink({.kind = Event::Kind::note,
          .text = fmt::format("[{} is {}; after Ctrl-C, that goes on in the background]\n", awaited->status.name,
                              awaited->status.text())});
    sink({.kind = Event::Kind::pause});
  }
  return false;
}

std::vector<std::string> ready_names(Constellation& agents) {
  std::vector<std::string> names;
  for (const AgentInfo& agent : agents.agents())
    if (agent.status.state == WorkerStatus::State::ready) names.push_back(agent.status.name);
  return names;
}

}  // namespace

std::optional<std::string_view> agents_to_connect(std::string_view cell) {
  constexpr std::string_view command = ":connect";
  cell = without_white_space(cell);
  if (cell.substr(0, cell.find_first_of(" \t\r\n")) != command) return std::nullopt;
  return without_white_space(cell.substr(command.size()));
}

Outcome connect_session(SessionState& session, std::string_view agents, bool is_in_sandbox,
                        const std::function<void()>& share_cells, const EventSink& sink) {
  const auto fail = [&](const std::string& why) {
    sink({.kind = Event::Kind::error, .text = "error: " + why + "\n", .ok = false});
    return Outcome::failed;
  };
  const auto tell = [&](const std::string& what) { sink({.kind = Event::Kind::note, .text = "[" + what + "]\n"}); };
  if (is_in_sandbox || std::ranges::count(session.capabilities, "sh") == 0)
    return fail("`:connect` starts programs on other machines, so it cannot be used in a sandbox or without `sh`");
  const auto addresses = addresses_in(agents);
  if (!addresses) return fail(addresses.error());
  Constellation& all = session.node->need_constellation();
  share_cells();
  const std::size_t ready_before = ready_names(all).size();
  raise_descriptor_limit(descriptors_per_agent * (all.agents().size() + addresses->size()));
  all.add(*addresses);
  if (!await_new_agents(session, all, sink)) return Outcome::interrupted;
  const std::vector<std::string> problems = all.await_agents(std::chrono::seconds(1), false), names = ready_names(all);
  if (names.size() <= ready_before && !problems.empty()) return fail(fmt::to_string(fmt::join(problems, "\n")));
  for (const std::string& problem : problems) tell("warning: " + problem);
  const std::string nodes =
      names.size() > named_nodes_max ? top::counted(names.size(), "node") : fmt::to_string(fmt::join(names, ", "));
  sink({.kind = Event::Kind::note, .text = "[connected to " + nodes + "]\n", .done = 1});
  if (session.is_durable) tell("after a restart, this session only connects to the nodes with which it was created");
  return Outcome::ok;
}

}  // namespace m31::runtime
