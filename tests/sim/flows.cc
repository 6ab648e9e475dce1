#include "tests/sim/flows.h"

#include <cstdio>
#include <ctime>
#include <deque>
#include <utility>

#include "kernel/dataflow/splits/flow_plan.h"
#include "kernel/dataflow/splits/split_schedule.h"
#include "tests/sim/world.h"

namespace m31::sim {
namespace {

using dataflow::FlowPlan;
using dataflow::SplitSchedule;

// Each node has four cores, and the flow would keep all of them busy for half a minute. One node in ten is 2 to 8
// times slower than the others, and one in twenty dies, of which the shell hears after 2 s of silence.
constexpr unsigned cores_per_node = 4;
constexpr std::uint64_t flow_ns_per_byte = 5, flow_ns_per_core = 30 * second, silence_ns = 2 * second;
constexpr std::uint64_t one_way_ns = ms / 4, process_start_ns = 25 * ms, schedule_tick_ns = 20 * ms;
// The owner needs this long to decode and merge a small result.
constexpr std::uint64_t merging_ns = 50'000;

class SimulatedFlow {
 public:
  SimulatedFlow(std::size_t nodes, std::uint64_t seed)
      : world_(seed, {}), nodes_(nodes), left_bytes_(nodes * cores_per_node * flow_ns_per_core / flow_ns_per_byte) {}

  void run() {
    const std::uint64_t began_ns = world_.now_ns();
    plan_.owner_read(10 * ms / flow_ns_per_byte, 10 * ms);
    for (std::size_t node = 0; node < nodes_; ++node) add_node(node);
    keep_ticking();
    while (left_bytes_ > 0 || !window_.empty()) {
      require(world_.now_ns() < began_ns + 1000 * flow_ns_per_core, "the flow does not end");
      world_.step();
    }
    const double seconds = static_cast<double>(world_.now_ns() - began_ns) / second;
    const double efficiency = static_cast<double>(flow_ns_per_core) / second / seconds;
    std::printf(
        "%zu nodes: %.1f times one node, efficiency %.2f; %lu splits, %lu tried again, %lu read by the owner;"
        " %.1f us to plan and simulate a split\n",
        nodes_, efficiency * static_cast<double>(nodes_), efficiency, first_ticket_, tries_ + own_ - first_ticket_,
        own_, 1e6 * static_cast<double>(std::clock()) / CLOCKS_PER_SEC / static_cast<double>(first_ticket_));
  }

 private:
  using MapperId = SplitSchedule::MapperId;
  struct Core {
    std::uint64_t slowness = 1;
    bool is_dead = false, is_busy = false;
    std::uint64_t order = 0;  // An answer is only sent for the latest order.
  };
  struct Waiting {
    std::uint64_t bytes = 0, read_ns = 0;
    bool is_done = false, has_succeeded = false;
  };

  void add_node(std::size_t node) {
    const std::uint64_t slowness = node % 10 == 3 ? 2 + world_.below(7) : 1;
    const std::uint64_t dies_after_ns = node % 20 == 7 ? second + world_.below(flow_ns_per_core) : 0;
    for (unsigned core = 0; core < cores_per_node; ++core) {
      const auto id = static_cast<MapperId>(cores_.size());
      cores_.push_back({slowness});
      happen(process_start_ns + world_.below(process_start_ns),
             [this, id] { schedule_.add_mapper(id, SplitSchedule::Reach::shared_files); });
      if (dies_after_ns == 0) continue;
      world_.after(dies_after_ns, [this, id] { cores_[id].is_dead = true; });
      happen(dies_after_ns + silence_ns, [this, id] { schedule_.remove_mapper(id); });
    }
  }

  void happen(std::uint64_t after_ns, Action action) {
    world_.after(after_ns, [this, action = std::move(action)] {
      action();
      advance_owner();
      while (const auto order = schedule_.next_order(world_.now_ns())) carry_out(*order);
    });
  }

  void keep_ticking() {
    happen(schedule_tick_ns, [this] { keep_ticking(); });
  }

  void carry_out(const SplitSchedule::Order& order) {
    using Kind = SplitSchedule::Order::Kind;
    if (order.kind == Kind::give_up) window_.at(order.ticket - first_ticket_).is_done = true;
    if (order.kind == Kind::stop && cores_[order.mapper].is_busy) answer_after(order.mapper, 0);
    if (order.kind != Kind::start) return;
    Core& core = cores_[order.mapper];
    require(!std::exchange(core.is_busy, true), "a mapper has two splits at once");
    ++tries_;
    const std::uint64_t usual_ns = window_.at(order.ticket - first_ticket_).bytes * flow_ns_per_byte;
    answer_after(order.mapper, core.slowness * usual_ns * (80 + world_.below(41)) / 100);
  }

  void answer_after(MapperId id, std::uint64_t read_ns) {
    happen(read_ns + 2 * one_way_ns, [this, id, read_ns, order = ++cores_[id].order] {
      if (cores_[id].is_dead || cores_[id].order != order) return;
      cores_[id].is_busy = false;
      const auto ticket = schedule_.finished(id, world_.now_ns());
      if (!ticket) return;
      Waiting& split = window_.at(*ticket - first_ticket_);
      split = {split.bytes, read_ns, true, true};
    });
  }

  // This is what FlowRun does at a cut. The owner does one thing at a time.
  void advance_owner() {
    const std::size_t mappers = schedule_.count(SplitSchedule::Reach::shared_files);
    if (is_owner_busy_ || (mappers == 0 && tries_ == 0)) return;
    plan_.set_mappers(0, mappers);
    while (plan_.wants_splits() && left_bytes_ > 0 && window_.size() < plan_.window()) {
      const std::uint64_t bytes = take_bytes(plan_.range_bytes({left_bytes_}));
      schedule_.add(first_ticket_ + window_.size(), SplitSchedule::Reach::shared_files, plan_.expected_ns({bytes}));
      window_.push_back({bytes});
    }
    if (window_.empty() && left_bytes_ > 0) window_.push_back({take_bytes(plan_.portion_bytes()), 0, true});
    if (window_.empty() || !window_.front().is_done) return;
    is_owner_busy_ = true;
    happen(window_.front().has_succeeded ? merging_ns : window_.front().bytes * flow_ns_per_byte, [this] { commit(); });
  }

  std::uint64_t take_bytes(std::uint64_t wanted) {
    const std::uint64_t bytes = std::min(wanted, left_bytes_);
    left_bytes_ -= bytes;
    return bytes;
  }

  void commit() {
    const Waiting& split = window_.front();
    const std::uint64_t elapsed_ns = world_.now_ns() - std::exchange(committed_ns_, world_.now_ns());
    if (split.has_succeeded) {
      plan_.committed({.bytes = split.bytes,
                       .result_bytes = 4096,
                       .read_ns = split.read_ns,
                       .merge_ns = merging_ns,
                       .elapsed_ns = elapsed_ns});
    } else {
      plan_.guess_failed();
      plan_.owner_read(split.bytes, split.bytes * flow_ns_per_byte);
      ++own_;
    }
    window_.pop_front();
    ++first_ticket_;
    is_owner_busy_ = false;
  }

  World world_;
  const std::size_t nodes_;
  std::uint64_t left_bytes_, committed_ns_ = world_.now_ns();
  FlowPlan plan_{1, false, {}};
  SplitSchedule schedule_;
  std::vector<Core> cores_;
  std::deque<Waiting> window_;
  std::uint64_t first_ticket_ = 0, tries_ = 0, own_ = 0;
  bool is_owner_busy_ = false;
};

}  // namespace

void simulate_flow(std::size_t nodes, std::uint64_t seed) { SimulatedFlow(nodes, seed).run(); }

}  // namespace m31::sim
