#include "runtime/execution/inspect/machines.h"

#include <algorithm>

#include "runtime/base/machine/machine_reader.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/node/node.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

using data::Datum;
using types::TypeKind;

Datum state_value(const AgentInfo& agent, bool is_in_sandbox) {
  const std::string state = agent.state_text();
  return Datum::of_text(std::string_view(state).substr(0, is_in_sandbox ? state.find(':') : state.size()));
}

Datum age_value(std::uint64_t since_ns) {
  constexpr std::uint64_t ms = 1'000'000;
  return optional_value(TypeKind::duration, int_value((monotonic_ns() - since_ns) / ms * ms), since_ns != 0);
}

std::string route_text(const Address& address, bool is_in_sandbox) {
  switch (address.kind) {
    case Address::Kind::local:
      return "local";
    case Address::Kind::ssh:
      return "ssh";
    case Address::Kind::exec:
      return "exec";
    case Address::Kind::slurm:
      return "slurm";
    case Address::Kind::k8s:
      return "k8s";
    case Address::Kind::relay:
      return is_in_sandbox ? "relay" : "relay " + address.host;
    case Address::Kind::curve:
    case Address::Kind::member:
      break;
  }
  return "tcp";
}

}  // namespace

std::vector<AgentInfo> listed_nodes(Node& node) {
  std::vector<AgentInfo> agents = node.constellation() ? node.constellation()->agents() : std::vector<AgentInfo>();
  std::ranges::stable_sort(agents, {}, [](const AgentInfo& each) { return each.member ? each.status.name : ""; });
  // A member is listed once, or a program that reads the files of each node would count its files twice.
  const auto own = std::ranges::find_if(agents, &AgentInfo::is_this_machine);
  AgentInfo here = own == agents.end() ? AgentInfo() : *own;
  here.status = {.state = WorkerStatus::State::ready, .name = std::string(own_node_name)};
  here.is_draining = false;
  here.load.cores = node.scheduler().cores();
  std::erase_if(agents, [](const AgentInfo& each) { return each.is_this_machine; });
  agents.insert(agents.begin(), std::move(here));
  return agents;
}

std::vector<AgentInfo> nodes_with_facts(Node& node, bool waits_for_disks) {
  std::vector<AgentInfo> nodes = listed_nodes(node);
  AgentFigures& own = nodes[0].figures;
  MachineFacts facts = node.machine().read(waits_for_disks);
  if (own.facts) facts.shells = std::move(own.facts->shells);
  own.facts = std::move(facts);
  own.reported_ns = monotonic_ns();
  return nodes;
}

std::vector<AgentInfo> visible_in(Node& node, const Sandbox* sandbox, std::vector<AgentInfo> nodes) {
  if (!sandbox || !sandbox->slice() || !node.constellation()) return nodes;
  const std::vector<std::string> names = node.constellation()->names_in(*sandbox->slice());
  std::erase_if(nodes, [&](const AgentInfo& each) {
    return each.status.name != own_node_name && std::ranges::count(names, each.status.name) == 0;
  });
  return nodes;
}

Datum machine_rows(Node& node, const Sandbox* sandbox) {
  const bool is_in_sandbox = sandbox != nullptr;
  std::vector<Datum> rows;
  for (const AgentInfo& agent : visible_in(node, sandbox, nodes_with_facts(node))) {
    const MachineFacts facts = agent.figures.facts.value_or(MachineFacts());
    std::vector<Datum> labels;
    labels.reserve(agent.labels.size());
    for (const std::string_view label : agent.labels) labels.push_back(Datum::of_text(label));
    rows.push_back(Datum::of_items(
        {Datum::of_text(agent.status.name), Datum::of_items(std::move(labels)), state_value(agent, is_in_sandbox),
         int_value(facts.cores), Datum::of_float(facts.load_hundredths / 100.0), int_value(facts.free_bytes),
         int_value(facts.memory_bytes), int_value(agent.load.slots), int_value(agent.load.turns),
         int_value(agent.turns_run), age_value(agent.figures.reported_ns), text_unless_empty(facts.cpu),
         int_value(facts.threads), int_unless_zero(facts.numa_nodes), int_unless_zero(facts.l1_bytes),
         int_unless_zero(facts.l2_bytes), int_unless_zero(facts.l3_bytes)}));
  }
  return Datum::of_items(std::move(rows));
}

Datum disk_rows(Node& node, const Sandbox* sandbox) {
  const bool is_in_sandbox = sandbox != nullptr;
  std::vector<Datum> rows;
  for (const AgentInfo& agent : visible_in(node, sandbox, nodes_with_facts(node, true))) {
    if (!agent.figures.facts) continue;
    for (const DiskFacts& disk : agent.figures.facts->disks)
      rows.push_back(Datum::of_items(
          {Datum::of_text(agent.status.name), Datum::of_text(is_in_sandbox ? std::string() : disk.path),
           int_value(disk.size_bytes), int_value(disk.free_bytes),
           optional_value(TypeKind::boolean, Datum::of_bool(disk.is_rotating == true), disk.is_rotating.has_value())}));
  }
  return Datum::of_items(std::move(rows));
}

Datum link_rows(Node& node, const Sandbox* sandbox) {
  const bool is_in_sandbox = sandbox != nullptr;
  std::vector<AgentInfo> agents = node.constellation() ? node.constellation()->agents() : std::vector<AgentInfo>();
  std::vector<Datum> rows;
  for (const AgentInfo& agent : visible_in(node, sandbox, std::move(agents))) {
    const AgentFigures& link = agent.figures;
    rows.push_back(Datum::of_items(
        {Datum::of_text(own_node_name), Datum::of_text(agent.status.name),
         Datum::of_text(route_text(agent.status.address, is_in_sandbox)), state_value(agent, is_in_sandbox),
         optional_value(TypeKind::duration, int_value(link.round_trip_ns / 1000 * 1000), link.connections > 0),
         int_unless_zero(link.bytes_per_s), int_value(link.sent_bytes), int_value(link.received_bytes),
         int_value(std::max<std::uint64_t>(link.connections, 1) - 1), age_value(link.echoed_ns)}));
  }
  return Datum::of_items(std::move(rows));
}

}  // namespace m31::runtime
