#include "tests/sim/groups.h"

#include <cstdio>

#include "runtime/cluster/offload/group_balance.h"
#include "runtime/execution/groups/suspension.h"
#include "tests/sim/world.h"

namespace m31::sim {
namespace {

// Each stage receives an item, computes, and sends it on. The work for an item changes from one phase to the next.
struct Pipeline {
  struct Phase {
    std::uint64_t items = 0, stage_ns = 0;
  };
  std::uint64_t stages = 0, cores = 0, trip_ns = 0;
  std::vector<Phase> phases;

  // A stage needs one turn for an item, and a core has two slots.
  std::uint64_t item_ns_alone(std::uint64_t stage_ns) const {
    const std::uint64_t own_ns = trip_ns + stage_ns;
    return std::max({own_ns, stages * own_ns / (2 * cores), stages * stage_ns / cores});
  }
};

Pipeline random_pipeline(World& world) {
  const auto spread = [&](std::uint64_t least, unsigned doublings) { return least << world.below(doublings + 1); };
  Pipeline pipeline{2 + world.below(30), spread(1, 8), spread(ms / 10, 9), {}};
  for (std::uint64_t phases = 1 + world.below(4); phases > 0; --phases) {
    const std::uint64_t stage_ns = spread(1000, 17);
    const std::uint64_t item_ns = std::min(pipeline.item_ns_alone(stage_ns), pipeline.stages * stage_ns);
    pipeline.phases.push_back({std::max<std::uint64_t>(300 * second / item_ns, 1), stage_ns});
  }
  return pipeline;
}

enum class Grouping : std::uint8_t { never, always, by_balance };

class PipelineRun {
 public:
  PipelineRun(const Pipeline& pipeline, Grouping grouping, std::uint64_t seed)
      : pipeline_(pipeline), grouping_(grouping), world_(seed, {}), balance_{pipeline.trip_ns, pipeline.cores} {}

  std::uint64_t run() {
    for (const Pipeline::Phase& phase : pipeline_.phases)
      for (std::uint64_t left = phase.items; left > 0;) {
        const bool is_alone = grouping_ == Grouping::never || suspension_.lasts(now_ns_);
        left -= is_alone ? run_alone(left, phase.stage_ns) : run_turn(left, phase.stage_ns);
      }
    return now_ns_;
  }

 private:
  // Both return how many items they have finished.
  std::uint64_t run_alone(std::uint64_t left, std::uint64_t stage_ns) {
    const std::uint64_t item_ns = pipeline_.item_ns_alone(stage_ns), items = std::min(left, 1 + 10 * ms / item_ns);
    now_ns_ += items * item_ns;
    return items;
  }

  std::uint64_t run_turn(std::uint64_t left, std::uint64_t stage_ns) {
    const std::uint64_t item_ns = pipeline_.stages * stage_ns, began_ns = now_ns_;
    const std::uint64_t checkpoint_ns = std::max(500 * ms, runtime::time_worth_checkpoint_ns(pipeline_.trip_ns));
    runtime::GroupBalance balance = balance_;
    balance.note_departure(pipeline_.stages);
    now_ns_ += pipeline_.trip_ns;
    std::uint64_t done = 0;
    bool is_split = false;
    while (done < left && now_ns_ < began_ns + checkpoint_ns && !is_split) {
      const std::uint64_t items = std::min(left - done, 1 + ms / item_ns);
      balance.note_run(items * item_ns, pipeline_.stages, items * 2 * (pipeline_.stages - 1));
      now_ns_ += items * item_ns;
      done += items;
      is_split = grouping_ == Grouping::by_balance && balance.is_overdrawn(pipeline_.stages);
    }
    if (world_.below(50) == 0) return 0;  // The agent has died.
    balance_.lost_ns = is_split ? 0 : balance.lost_ns;
    if (is_split) suspension_.begin(now_ns_, now_ns_ - began_ns);
    return done;
  }

  const Pipeline& pipeline_;
  const Grouping grouping_;
  World world_;
  runtime::GroupBalance balance_;
  runtime::Suspension suspension_;
  std::uint64_t now_ns_ = 0;
};

}  // namespace

void simulate_groups(std::uint64_t count, std::uint64_t first_seed) {
  double worst = 0, total = 0;
  std::uint64_t worst_seed = first_seed;
  for (std::uint64_t seed = first_seed; seed < first_seed + count; ++seed) {
    World world(seed, {});
    const Pipeline pipeline = random_pipeline(world);
    const auto time_of = [&](Grouping grouping) {
      return static_cast<double>(PipelineRun(pipeline, grouping, seed).run());
    };
    const double ratio = time_of(Grouping::by_balance) / std::min(time_of(Grouping::never), time_of(Grouping::always));
    total += ratio;
    if (ratio > worst) std::tie(worst, worst_seed) = std::pair(ratio, seed);
  }
  std::printf("%lu pipelines take %.2f times as long as with the better fixed choice, and at worst %.2f (seed %lu)\n",
              count, total / static_cast<double>(count), worst, worst_seed);
}

}  // namespace m31::sim
