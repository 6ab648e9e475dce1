#include "runtime/execution/top/node_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "runtime/execution/top/numbers.h"

namespace m31::runtime::top {
namespace {

using Stretch = Activity::Stretch;

constexpr std::uint64_t second_ns = 1'000'000'000, rate_window_s = 3;
constexpr std::uint64_t judged_ns_min = 200'000'000, far_ns_min = 20'000'000;
constexpr double slow_share = 0.6;  // A node is slow if it is below this share of the best one.

const Activity::Lanes& lanes_of(const Nodes& nodes, const AgentInfo& node) {
  static const Activity::Lanes idle;
  const auto found = nodes.activity.find(node.status.name);
  return found == nodes.activity.end() ? idle : found->second;
}

Stretch sum_of_last(const std::deque<Stretch>& lane, std::uint64_t seconds, std::uint64_t now_ns) {
  Stretch sum;
  for (const Stretch& each : lane) {
    if (each.end_ns + seconds * second_ns < now_ns) continue;
    sum.count += each.count;
    sum.elapsed_ns += each.elapsed_ns;
    sum.busy_ns += each.busy_ns;
  }
  return sum;
}

std::uint64_t rate_of(const std::deque<Stretch>& lane, std::uint64_t now_ns) {
  return (sum_of_last(lane, rate_window_s, now_ns).count + rate_window_s - 1) / rate_window_s;
}

// Returns the share of a core that the node's turns got while they ran, if it has run enough of them to tell.
std::optional<double> core_share(const Nodes& nodes, const AgentInfo& node) {
  const Stretch sum = sum_of_last(lanes_of(nodes, node).turns, Activity::kept_ns / second_ns, nodes.now_ns);
  if (sum.elapsed_ns < judged_ns_min) return std::nullopt;
  return std::min(1.0, static_cast<double>(sum.busy_ns) / static_cast<double>(sum.elapsed_ns));
}

std::string percent_text(double share) { return fmt::format("{:.0f} %", 100 * share); }

// Each character shows for how much of one second the node had any work. Full blocks would merge with the next row.
std::string activity_bars(const Activity::Lanes& lanes, std::uint64_t now_ns) {
  constexpr std::size_t steps = 8, cells = steps * Activity::kept_ns / second_ns;
  constexpr std::array<std::string_view, steps + 1> bars{"·", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "▇"};
  const auto cells_ago = [&](std::uint64_t ns) { return (now_ns - std::min(ns, now_ns)) * steps / second_ns; };
  std::array<bool, cells> is_busy{};
  for (const auto* lane : {&lanes.turns, &lanes.splits})
    for (const Stretch& each : *lane)
      for (std::size_t ago = cells_ago(each.end_ns); ago <= cells_ago(each.begin_ns) && ago < cells; ++ago)
        is_busy[cells - 1 - ago] = true;
  std::string text;
  for (std::size_t first = 0; first < cells; first += steps)
    text += bars[std::count(is_busy.begin() + first, is_busy.begin() + first + steps, true)];
  return text;
}

std::vector<std::string> node_row(const Nodes& nodes, const AgentInfo& node) {
  const bool is_here = &node == nodes.all.data(), is_linked = !is_here && node.figures.connections > 0;
  const Activity::Lanes& lanes = lanes_of(nodes, node);
  const std::optional<MachineFacts>& facts = node.figures.facts;
  const std::string state = node.state_text();
  const auto calls = nodes.calls.find(node.status.name);
  const auto rate_text = [&](const std::deque<Stretch>& lane) {
    const std::uint64_t rate = rate_of(lane, nodes.now_ns);
    return rate == 0 ? "" : count_text(rate);
  };
  return {node.status.name,
          state.substr(0, state.find(':')),
          count_text(node.load.cores),
          is_here ? "" : count_text(node.load.turns),
          calls == nodes.calls.end() || calls->second == 0 ? "" : count_text(calls->second),
          rate_text(lanes.turns),
          rate_text(lanes.splits),
          core_share(nodes, node).transform(percent_text).value_or(""),
          facts ? fmt::format("{:.1f}", facts->load_hundredths / 100.0) : "",
          facts ? bytes_text(facts->free_bytes) : "",
          is_linked ? time_text(node.figures.round_trip_ns) : "",
          is_linked ? bytes_text(node.figures.sent_per_s) : "",
          nodes.activity.empty() ? "" : activity_bars(lanes, nodes.now_ns)};
}

void add_lane(std::string name, std::string_view label, const std::deque<Stretch>& lane, std::uint64_t now_ns,
              data::Plot& plot) {
  const auto seconds_before = [&](std::uint64_t ns) {
    return -static_cast<double>(std::min(now_ns - std::min(ns, now_ns), Activity::kept_ns)) / second_ns;
  };
  data::PlotSeries series{.name = std::move(name)};
  for (const Stretch& each : lane) {
    if (each.end_ns + Activity::kept_ns < now_ns) continue;
    const double begin = seconds_before(each.begin_ns), end = seconds_before(each.end_ns);
    // A gap of less than a pixel is closed.
    if (!series.y.empty() && begin < series.y.back() + 0.01) {
      series.x.back() = std::min(series.x.back(), begin);
      series.y.back() = std::max(series.y.back(), end);
      continue;
    }
    series.labels.emplace_back(label);
    series.x.push_back(begin);
    series.y.push_back(end);
  }
  if (!series.x.empty()) plot.series.push_back(std::move(series));
}

}  // namespace

Table node_table(const Nodes& nodes) {
  Table table{{{"node"},
               {"state"},
               {"cores", true, 1},
               {"running", true},
               {"calls", true},
               {"turns/s", true, 4},
               {"splits/s", true, 3},
               {"core share", true},
               {"load", true},
               {"free", true, 2},
               {"round trip", true},
               {"sent/s", true, 5},
               {"last 10 s", false, 6}}};
  for (const AgentInfo& node : nodes.all) table.rows.push_back(node_row(nodes, node));
  return table;
}

Table shell_table(const Nodes& nodes) {
  Table table{{{"node"}, {"shell on"}, {"running", true}}};
  for (const AgentInfo& node : nodes.all) {
    if (!node.figures.facts) continue;
    for (const ShellFacts& shell : node.figures.facts->shells)
      table.rows.push_back({node.status.name, shell.name, count_text(shell.turns)});
  }
  return table;
}

std::vector<std::string> node_notes(const Nodes& nodes) {
  double best_share = 0;
  std::uint64_t nearest_ns = UINT64_MAX;
  const std::span<const AgentInfo> agents = std::span(nodes.all).subspan(1);
  for (const AgentInfo& agent : agents) {
    best_share = std::max(best_share, core_share(nodes, agent).value_or(0));
    if (agent.figures.connections > 0) nearest_ns = std::min(nearest_ns, agent.figures.round_trip_ns);
  }
  std::vector<std::string> notes;
  for (const AgentInfo& agent : agents) {
    const std::string& name = agent.status.name;
    const std::uint64_t round_trip_ns = agent.figures.round_trip_ns;
    const std::optional<double> share = core_share(nodes, agent);
    if (agent.status.state != WorkerStatus::State::ready)
      notes.push_back(name + " is " + agent.state_text());
    else if (share && *share < slow_share * best_share)
      notes.push_back(fmt::format("{} is slow: its turns get {} of a core, and {} on the best agent", name,
                                  percent_text(*share), percent_text(best_share)));
    else if (round_trip_ns > far_ns_min && round_trip_ns / 10 > nearest_ns)
      notes.push_back(fmt::format("{} is slow to answer: a round trip takes {}", name, time_text(round_trip_ns)));
  }
  return notes;
}

std::uint64_t turns_per_s(const Nodes& nodes) {
  std::uint64_t sum = 0;
  for (const auto& [name, lanes] : nodes.activity) sum += rate_of(lanes.turns, nodes.now_ns);
  return sum;
}

data::Plot activity_plot(const Nodes& nodes) {
  data::Plot plot{.kind = data::PlotKind::timeline, .x_label = "seconds before now"};
  for (const AgentInfo& node : nodes.all) {
    const Activity::Lanes& lanes = lanes_of(nodes, node);
    add_lane(node.status.name, "turns", lanes.turns, nodes.now_ns, plot);
    add_lane(node.status.name + " splits", "splits", lanes.splits, nodes.now_ns, plot);
  }
  return plot;
}

}  // namespace m31::runtime::top
