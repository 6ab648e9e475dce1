// The rows of sys.machines(), sys.disks() and sys.links(), whose types are in share/m31/sys_rows.m31. They are made
// from the last reports of the agents, so no agent is asked.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/data/datum.h"
#include "runtime/cluster/constellation/constellation.h"

namespace m31::runtime {

class Node;
class Sandbox;

// Returns this machine and then the other nodes, as sys.nodes() lists them. The first has no figures unless its agent
// is a member.
std::vector<AgentInfo> listed_nodes(Node& node);
// Returns the same, with the present facts of this machine.
std::vector<AgentInfo> nodes_with_facts(Node& node, bool waits_for_disks = false);

// Removes the agents that are outside the slice of a sandbox, which may be null.
std::vector<AgentInfo> visible_in(Node& node, const Sandbox* sandbox, std::vector<AgentInfo> nodes);

// Code in a sandbox sees no paths, no addresses, and no reasons for a state, which may contain an address.
data::Datum machine_rows(Node& node, const Sandbox* sandbox);
data::Datum disk_rows(Node& node, const Sandbox* sandbox);
data::Datum link_rows(Node& node, const Sandbox* sandbox);

}  // namespace m31::runtime
