#include "tests/sim/exchanges.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <functional>
#include <numeric>
#include <random>
#include <span>
#include <utility>

#include "kernel/dataflow/exchange/shuffle_schedule.h"
#include "tests/sim/world.h"

namespace m31::sim {
namespace {

using dataflow::ShuffleSchedule;
using vm::DepotId;

// These are assumptions (tests/bench/README.md). Each stage has as many bytes as the input.
constexpr unsigned depot_cores = 8;
constexpr double core_bytes_per_s = 30e6, link_bytes_per_s = 125e6, round_trip_s = 0.0005, detection_s = 3;
constexpr std::uint64_t parcel_bytes = 16 << 20;
constexpr std::size_t stage_count = 3, saving_stage = 2;
constexpr std::uint64_t task_bytes_of_stage[] = {16 << 20, 128 << 20};
constexpr DepotId nowhere = UINT32_MAX;

class SimulatedExchange {
 public:
  explicit SimulatedExchange(const ExchangeSetting& setting)
      : setting_(setting), bytes_(setting.gigabytes * 1'000'000'000), random_(setting.seed), nodes_(setting.nodes + 1) {
    for (Stage& stage : stages_)
      for (DepotId id = 0; id < nodes_.size(); ++id)
        stage.schedule.add_depot(id, id == vm::depot_here ? 0 : depot_cores);
    for (Node& node : nodes_) node.slowness = random_() % 20 == 0 ? 2 : 1;
  }

  void run() {
    std::vector<dataflow::ParcelNumber> splits(bytes_ / parcel_bytes);
    std::iota(splits.begin(), splits.end(), 0);
    expect_parcels(0, splits.size());
    read(std::move(splits));
    while (stages_[0].schedule.is_in_round()) step();
    std::printf("%lu nodes: reading %.0f s", setting_.nodes, now_s_);
    for (const char* const name : {"grouping", "sorting", "saving"}) {
      const double began_s = now_s_;
      const std::uint64_t tasks = run_stage();
      std::printf(", %s %.0f s in %lu tasks", name, now_s_ - began_s, tasks);
    }
    require(stages_[stage_count].missing == 0, "a part was not written");
    std::printf("; %.0f s in all, %lu orders; repeated %.4f of the work\n", now_s_, orders_,
                std::max(worked_bytes_ / static_cast<double>((stage_count + 1) * bytes_) - 1, 0.0));
  }

 private:
  struct Node {
    bool is_alive = true;
    double slowness = 1;
  };
  // The task with key k makes parcel k of the next stage. The parcels after the last stage are the written parts.
  struct Stage {
    ShuffleSchedule schedule;
    std::vector<DepotId> places;  // This is what the owner knows.
    std::size_t missing = 0;
    std::map<DepotId, unsigned> running;
  };

  void after(double seconds, std::function<void()> event) { events_.emplace(now_s_ + seconds, std::move(event)); }

  void step() {
    require(!events_.empty(), "the exchange does not end");
    const auto event = events_.extract(events_.begin());
    now_s_ = event.key();
    event.mapped()();
  }

  void expect_parcels(std::size_t stage, std::size_t count) {
    stages_[stage].places.assign(stages_[stage].missing = count, nowhere);
  }
  double bytes_of_parcel(std::size_t stage) const {
    return static_cast<double>(bytes_) / static_cast<double>(stages_[stage].places.size());
  }

  void place(std::size_t stage, dataflow::ParcelNumber parcel, DepotId depot) {
    require(std::exchange(stages_[stage].places[parcel], depot) == nowhere, "work was repeated that was not lost");
    require(stages_[stage].schedule.place(parcel, depot).has_value(), "a living depot was not known");
    --stages_[stage].missing;
    worked_bytes_ += bytes_of_parcel(stage);
    ++orders_;
  }

  std::vector<DepotId> living() const {
    std::vector<DepotId> all;
    for (DepotId id = 1; id < nodes_.size(); ++id)
      if (nodes_[id].is_alive) all.push_back(id);
    return all.empty() ? std::vector{vm::depot_here} : all;
  }

  void read(std::vector<dataflow::ParcelNumber> splits) {
    const std::size_t waves = splits.size() / living().size() / depot_cores + 1;
    after(static_cast<double>(waves * parcel_bytes) / core_bytes_per_s, [this, splits = std::move(splits)] {
      const std::vector<DepotId> readers = living();
      for (const dataflow::ParcelNumber split : splits) place(0, split, readers[random_() % readers.size()]);
      stages_[0].schedule.end_round();
    });
  }

  void kill_some_node() {
    const std::vector<DepotId> all = living();
    const DepotId victim = all[random_() % all.size()];
    if (victim == vm::depot_here) return;
    nodes_[victim].is_alive = false;
    ++unnoticed_deaths_;
    after(detection_s, [this, victim] {
      --unnoticed_deaths_;
      for (Stage& stage : std::span(stages_).first(stage_count)) {
        stage.schedule.remove_depot(victim);
        stage.missing += std::ranges::count(stage.places, victim);
        std::ranges::replace(stage.places, victim, nowhere);
      }
    });
  }

  std::uint64_t run_stage() {
    Stage& stage = stages_[current_];
    stage.schedule.end_round();
    const bool saves = current_ == saving_stage;
    const std::uint64_t count =
        saves ? stage.places.size() : stage.schedule.task_count(bytes_, task_bytes_of_stage[current_]);
    expect_parcels(current_ + 1, count);
    for (std::uint64_t key = 0; key < count; ++key)
      stage.schedule.add({{key, key + 1}}, saves ? std::optional(stage.places[key]) : std::nullopt);
    const double expected_s = static_cast<double>(bytes_) / static_cast<double>(setting_.nodes) / link_bytes_per_s;
    for (std::uint64_t i = 0; i < setting_.deaths; ++i)
      after(expected_s * static_cast<double>(random_() % 1000) / 1000, [this] { kill_some_node(); });
    while (drive(current_)) step();
    ++current_;
    return count;
  }

  // This is what Shuffle::await_result does. Returns whether the stage has work left.
  bool drive(std::size_t stage) {
    ShuffleSchedule& schedule = stages_[stage].schedule;
    for (; auto order = schedule.next_order(); ++orders_)
      std::visit([&](auto& each) { carry_out(stage, std::move(each)); }, *order);
    require(!schedule.is_stuck(), "no depot is left for the work");
    if (stage == 0 || !schedule.is_in_round() || drive(stage - 1)) return schedule.has_work();
    schedule.end_round();
    return drive(stage);
  }

  static void carry_out(std::size_t, ShuffleSchedule::Cancel) { require(false, "a task was cancelled"); }

  void carry_out(std::size_t stage, ShuffleSchedule::Seal order) {
    after(round_trip_s, [this, stage, order] {
      if (nodes_[order.depot].is_alive) stages_[stage].schedule.sealed(order.depot, order.lot);
    });
  }

  void carry_out(std::size_t stage, ShuffleSchedule::Repeat order) {
    if (stage == 0) return read(std::move(order.parcels));
    for (const dataflow::ParcelNumber key : order.parcels) stages_[stage - 1].schedule.add({{key, key + 1}});
  }

  // The tasks of a depot share its link. One that writes a part sends its bytes, and the others fetch theirs.
  void carry_out(std::size_t stage, ShuffleSchedule::Start order) {
    ShuffleSchedule& schedule = stages_[stage].schedule;
    require(stages_[stage].missing == 0 && schedule.is_sealed(), "a task has started without all of its records");
    const unsigned running = ++stages_[stage].running[order.depot];
    require(running <= depot_cores, "a depot has more tasks than cores");
    const double bytes = bytes_of_parcel(stage + 1), moving_s = bytes * running / link_bytes_per_s;
    const double gathering_s =
        stage == saving_stage ? 0 : moving_s + round_trip_s * static_cast<double>(schedule.lots().size());
    const double working_s =
        nodes_[order.depot].slowness * bytes / core_bytes_per_s + (stage == saving_stage ? moving_s : 0);
    after(gathering_s, [this, stage, order, working_s, version = schedule.version()] {
      const bool has_stalled =
          stage != saving_stage && (stages_[stage].schedule.version() != version || has_dead_source(stage));
      after(has_stalled ? detection_s : working_s, [=, this] { end_task(stage, order, has_stalled); });
    });
  }

  bool has_dead_source(std::size_t stage) const {
    return unnoticed_deaths_ > 0 && std::ranges::any_of(stages_[stage].schedule.lots(),
                                                        [&](const auto& lot) { return !nodes_[lot.second].is_alive; });
  }

  void end_task(std::size_t stage, const ShuffleSchedule::Start& order, bool has_stalled) {
    if (!nodes_[order.depot].is_alive) return;
    ShuffleSchedule& schedule = stages_[stage].schedule;
    --stages_[stage].running[order.depot];
    if (const auto keys = has_stalled ? std::nullopt : schedule.advanced(order.depot, order.task, order.work.keys.to))
      place(stage + 1, keys->from, order.depot);
    schedule.ended(order.depot, order.task, has_stalled ? dataflow::TaskEnd::stalled : dataflow::TaskEnd::finished);
  }

  const ExchangeSetting setting_;
  const std::uint64_t bytes_;
  std::mt19937_64 random_;
  std::vector<Node> nodes_;
  std::array<Stage, stage_count + 1> stages_;
  std::size_t current_ = 0;
  std::multimap<double, std::function<void()>> events_;
  double now_s_ = 0, worked_bytes_ = 0;
  std::uint64_t orders_ = 0, unnoticed_deaths_ = 0;
};

}  // namespace

void simulate_exchange(const ExchangeSetting& setting) { SimulatedExchange(setting).run(); }

}  // namespace m31::sim
