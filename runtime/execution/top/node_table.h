// The table of nodes in `top`, the notes that point out a slow one, and the timeline of their work. These are pure.
#pragma once

#include "kernel/data/plot.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/top/page.h"
#include "runtime/isolation/recording/activity.h"

namespace m31::runtime::top {

struct Nodes {
  std::vector<AgentInfo> all;  // This machine comes first.
  Activity::ByNode activity;
  std::uint64_t now_ns = 0;
  std::map<std::string, unsigned> calls{};  // This counts the residents and the calls with `on:` of each node.
};

Table node_table(const Nodes& nodes);
Table shell_table(const Nodes& nodes);  // It says which shell has how many turns on each agent.
std::vector<std::string> node_notes(const Nodes& nodes);
std::uint64_t turns_per_s(const Nodes& nodes);
data::Plot activity_plot(const Nodes& nodes);

}  // namespace m31::runtime::top
