// m31_sim: the protocol of the constellation under faults, and at scale.
//
//   m31_sim --seeds COUNT [FIRST]   until one fails
//   m31_sim --seed N                that one again, with all that happens
//   m31_sim --nodes N               no faults: what so many agents cost their coordinator
//   m31_sim --flow N [SEED]         a flow over shared files on so many agents, of which some are slow and some die
//   m31_sim --exchange N GB [DEATHS [SEED]]   a grouping that is saved, while so many agents die in each stage
//   m31_sim --members N [SEED]      so many members, of which some join, die, are removed and are cut off
//   m31_sim --groups COUNT [FIRST]  pipelines of fibrils, which are grouped and split as their work changes
#include <algorithm>
#include <cstdio>
#include <ctime>

#include "tests/sim/exchanges.h"
#include "tests/sim/flows.h"
#include "tests/sim/groups.h"
#include "tests/sim/members.h"
#include "tests/sim/nodes.h"

namespace {

using namespace m31::sim;
using m31::runtime::LinkLimits;

class Simulation {
 public:
  Simulation(std::uint64_t seed, const LinkLimits& limits, bool is_verbose)
      : world_(seed, limits), limits_(limits), is_verbose_(is_verbose) {}

  void run_with_faults() {
    workload_ = {1 + world_.below(12), 1 + world_.below(1500), static_cast<unsigned>(1 + world_.below(2)),
                 300 * ms + world_.below(3 * second)};
    const std::size_t agents = 1 + world_.below(4);
    populate(agents, 1 + world_.below(2));
    for (std::uint64_t faults = 5 + world_.below(30); faults > 0; --faults) {
      run_for(world_.below(1500 * ms));
      inject_fault();
    }
    world_.delay_ns_max = ms;
    run_for(std::max(healed_ns_, world_.now_ns()) - world_.now_ns());
    for (const auto& shell : shells_) shell->let_fibrils_end();
    // An agent holds each of its regular reports until the next heartbeat, so not all agents are idle at the same time.
    constexpr std::uint64_t step_ns = 100 * ms;
    std::uint64_t waited_ns = 0;
    const auto await = [&](const auto& is_at_rest) {
      for (; !is_at_rest(); waited_ns += step_ns) {
        require(waited_ns < 120 * second, "two minutes after the last fault, it has not come to rest");
        run_for(step_ns);
      }
    };
    await([this] { return std::ranges::all_of(shells_, &Shell::is_done); });
    for (const auto& agent : agents_) await([&] { return agent->is_idle(); });
  }

  void run_at_scale(std::size_t nodes) {
    constexpr std::uint64_t seconds = 10;
    workload_ = {8 * nodes, 256, 4, 2 * second};
    populate(nodes, 1);
    run_for(seconds * second);
    const auto turns = static_cast<double>(shells_[0]->turns_taken());
    const auto each = [&](double total) { return total / static_cast<double>(nodes * seconds); };
    std::printf("%zu nodes: each has %.1f turns, %.1f frames and %.0f bytes a second; %.1f us to simulate a turn\n",
                nodes, each(turns), each(static_cast<double>(world_.frames)), each(static_cast<double>(world_.bytes)),
                1e6 * static_cast<double>(std::clock()) / CLOCKS_PER_SEC / turns);
  }

 private:
  void say(std::size_t machine, const std::string& what) const {
    if (is_verbose_)
      std::printf("%9.4f machine %zu: %s\n", static_cast<double>(world_.now_ns()) / second, machine, what.c_str());
  }

  void populate(std::size_t agents, std::size_t shells) {
    agents_.resize(agents);
    shells_.resize(shells);
    for (std::size_t i = 0; i < agents + shells; ++i) {
      machines_.push_back(&world_.add_machine());
      start(i);
    }
  }

  void start(std::size_t i) {
    const m31::runtime::EndpointOptions options{
        "m" + std::to_string(i), [this] { return world_.now_ns(); }, world_.below(UINT64_MAX),
        [this, i](std::string_view, const std::string& line) { say(i, line); }, limits_};
    if (i < agents_.size())
      agents_[i] = std::make_unique<Agent>(world_, *machines_[i], options, workload_);
    else
      shells_[i - agents_.size()] = std::make_unique<Shell>(world_, *machines_[i], options, workload_, agents_.size());
  }

  void run_for(std::uint64_t ns) {
    bool is_over = false;
    world_.after(ns, [&] { is_over = true; });
    while (!is_over) {
      world_.step();
      for (const auto& shell : shells_) shell->check();
    }
  }

  void inject_fault() {
    const std::size_t agent = world_.below(agents_.size()), shell = agents_.size() + world_.below(shells_.size());
    const auto [one, other] = world_.below(3) > 0 ? std::pair(agent, shell) : std::pair(shell, agent);
    const std::uint64_t for_ns = world_.below(world_.below(20) == 0 ? 45 * second : 5 * second);
    const std::string lasting = " for " + std::to_string(for_ns / ms) + " ms";
    healed_ns_ = std::max(healed_ns_, world_.now_ns() + for_ns);
    switch (world_.below(8)) {
      case 0:
        return world_.break_some_connection();
      case 1:
        world_.delay_ns_max = 1 + world_.below(400 * ms);
        return;
      case 2:
        say(other, "cannot reach machine " + std::to_string(one) + lasting);
        world_.cut(other, one, for_ns);
        [[fallthrough]];
      case 3:
        say(one, "cannot reach machine " + std::to_string(other) + lasting);
        return world_.cut(one, other, for_ns);
      case 4:
        say(one, "is paused" + lasting);
        return machines_[one]->pause(for_ns);
      case 5:
        if (!machines_[one]->is_alive()) return;
        say(one, "is down" + lasting);
        machines_[one]->kill();
        return world_.after(for_ns, [this, i = one] { start(i); });
      default:
        if (!machines_[shell]->is_alive()) return;
        machines_[shell]->after(0, [this, &at = shells_[shell - agents_.size()]] {
          world_.below(2) ? at->add_cell() : at->interrupt_some_fibril();
        });
    }
  }

  World world_;
  const LinkLimits limits_;
  const bool is_verbose_;
  Workload workload_;
  std::vector<Machine*> machines_;
  std::vector<std::unique_ptr<Agent>> agents_;
  std::vector<std::unique_ptr<Shell>> shells_;
  std::uint64_t healed_ns_ = 0;
};

int run_seeds(std::uint64_t first, std::uint64_t count, bool is_verbose) {
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    try {
      Simulation(seed, {.part_bytes = 256, .window_bytes = 1024}, is_verbose).run_with_faults();
    } catch (const Violation& violation) {
      std::printf("%s: m31_sim --seed %lu\n", violation.what(), seed);
      return 1;
    }
  }
  std::printf("%lu seeds are clean\n", count);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view mode = argc > 2 ? argv[1] : "";
  const auto number = [&](int i) { return i < argc ? std::strtoul(argv[i], nullptr, 10) : 0; };
  if (mode == "--seeds") return run_seeds(number(3), number(2), false);
  if (mode == "--seed") return run_seeds(number(2), 1, true);
  if (mode == "--flow" && number(2) > 0) return simulate_flow(number(2), number(3)), 0;
  if (mode == "--exchange" && number(2) > 0 && number(3) > 0)
    return simulate_exchange({number(2), number(3), number(4), number(5)}), 0;
  if (mode == "--members" && number(2) >= members_min) return simulate_members(number(2), number(3));
  if (mode == "--groups" && number(2) > 0) return simulate_groups(number(2), number(3)), 0;
  if (mode != "--nodes")
    return std::fputs(
               "usage: m31_sim --seeds COUNT [FIRST] | --seed N | --nodes N | --flow N [SEED] | --exchange N GB "
               "[DEATHS [SEED]] | --members N [SEED] | --groups COUNT [FIRST]\n",
               stderr),
           2;
  Simulation(0, {}, false).run_at_scale(number(2));
  return 0;
}
