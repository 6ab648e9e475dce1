#include "kernel/dataflow/exchange/shuffle_schedule.h"

#include <algorithm>
#include <utility>

#include "kernel/base/ensure.h"

namespace m31::dataflow {
namespace {

// With several tasks for each core, a slow agent takes fewer of them.
constexpr std::uint64_t tasks_per_core = 4;
constexpr std::uint64_t stage_tasks_max = 1 << 19;  // Each may write a part, whose number has six digits.
// A task asks every lot for its keys, and smaller answers mostly cost round trips. A few cores are used in any case.
constexpr std::uint64_t fetched_bytes_min = std::uint64_t{1} << 20, always_used_cores = 64;

}  // namespace

void ShuffleSchedule::set_cores(vm::DepotId depot, unsigned cores) {
  Depot& known = depots_[depot];
  cores_ = cores_ + cores - std::exchange(known.cores, cores);
  for (; cores == 0 && !known.near.empty(); known.near.pop_back(), --near_count_)
    waiting_.push_front(known.near.back());
  idle_.erase(depot);
  idle_with_work_.erase(depot);
  if (known.tasks.size() < cores) (known.near.empty() ? idle_ : idle_with_work_).insert(depot);
}

void ShuffleSchedule::add(Work work, std::optional<vm::DepotId> near) {
  const auto found = near && !work.is_for_owner ? depots_.find(*near) : depots_.end();
  if (found == depots_.end()) return (work.is_for_owner ? for_owner_ : waiting_).push_back(work.keys);
  found->second.near.push_back(work.keys);
  ++near_count_;
  set_cores(found->first, found->second.cores);
}

void ShuffleSchedule::add_depot(vm::DepotId depot, unsigned cores) { set_cores(depot, cores); }

void ShuffleSchedule::remove_depot(vm::DepotId depot) {
  set_cores(depot, 0);
  const Depot gone = std::move(depots_.extract(depot).mapped());
  lost_.insert(lost_.end(), gone.parcels.begin(), gone.parcels.end());
  std::erase_if(unsealed_, [&](LotId lot) { return lots_.at(lot) == depot; });
  version_ += std::erase_if(lots_, [&](const auto& lot) { return lot.second == depot; });
  for (const auto& [id, task] : gone.tasks) take_back(task);
}

std::optional<LotId> ShuffleSchedule::place(ParcelNumber parcel, vm::DepotId depot) {
  ENSURE(is_in_round_, parcel);
  const auto found = depots_.find(depot);
  (found == depots_.end() ? lost_ : found->second.parcels).push_back(parcel);
  if (found == depots_.end()) return std::nullopt;
  if (!found->second.open_lot) {
    found->second.open_lot = ++last_id_;
    lots_[last_id_] = depot;
    ++version_;
  }
  return found->second.open_lot;
}

void ShuffleSchedule::end_round() {
  is_in_round_ = false;
  for (auto& [id, depot] : depots_)
    if (const std::optional<LotId> lot = std::exchange(depot.open_lot, std::nullopt)) {
      unsealed_.insert(*lot);
      orders_.emplace_back(Seal{id, *lot});
    }
}

bool ShuffleSchedule::sealed(vm::DepotId depot, LotId lot) {
  return unsealed_.contains(lot) && lots_.at(lot) == depot && unsealed_.erase(lot) > 0;
}

std::uint64_t ShuffleSchedule::task_count(std::uint64_t bytes, std::uint64_t task_bytes) const {
  const std::uint64_t wanted = std::max(tasks_per_core * cores_, bytes / task_bytes + 1);
  const std::uint64_t affordable =
      bytes / std::min(fetched_bytes_min, task_bytes) / std::max<std::size_t>(lots_.size(), 1);
  return std::min(
      {wanted, stage_tasks_max, std::max(affordable, std::clamp<std::uint64_t>(cores_, 1, always_used_cores))});
}

auto ShuffleSchedule::find(vm::DepotId depot, TaskId task) -> Task* {
  const auto known = depots_.find(depot);
  return known != depots_.end() && known->second.tasks.contains(task) ? &known->second.tasks[task] : nullptr;
}

std::optional<KeySpan> ShuffleSchedule::advanced(vm::DepotId depot, TaskId task, std::uint64_t to) {
  Task* const found = find(depot, task);
  if (!found || found->is_cancelled || to < found->work.keys.from || to > found->work.keys.to) return std::nullopt;
  return KeySpan{std::exchange(found->work.keys.from, to), to};
}

void ShuffleSchedule::take_back(const Task& task) {
  if (task.is_cancelled) return;
  ENSURE(wanted_tasks_ > 0);
  --wanted_tasks_;
  if (const KeySpan keys = task.work.keys; keys.from < keys.to)
    (task.work.is_for_owner ? for_owner_ : waiting_).push_front(keys);
}

// A task may only leave keys undone because a lot was lost. Otherwise it would be tried there again without end.
void ShuffleSchedule::ended(vm::DepotId depot, TaskId task, TaskEnd how) {
  if (!find(depot, task)) return;
  const Task over = depots_[depot].tasks.extract(task).mapped();
  const bool is_excused = over.is_cancelled || (how == TaskEnd::stalled && over.version != version_);
  const bool has_failed = over.work.keys.from < over.work.keys.to && !is_excused;
  if (has_failed && depot == vm::depot_here) (over.work.is_for_owner ? is_stuck_ : is_unable_here_) = true;
  set_cores(depot, has_failed ? 0 : depots_[depot].cores);
  take_back(over);
}

void ShuffleSchedule::cancel_work() {
  waiting_.clear();
  for_owner_.clear();
  wanted_tasks_ = near_count_ = 0;
  is_stuck_ = false;
  for (auto& [depot, known] : depots_) {
    known.near.clear();
    set_cores(depot, known.cores);
    for (auto& [id, task] : known.tasks)
      if (!std::exchange(task.is_cancelled, true)) orders_.emplace_back(Cancel{depot, id});
  }
}

auto ShuffleSchedule::start(vm::DepotId depot, bool is_for_owner) -> Start {
  std::deque<KeySpan>& near = depots_[depot].near;
  std::deque<KeySpan>& queue = is_for_owner ? for_owner_ : near.empty() ? waiting_ : near;
  ENSURE(is_sealed() && lost_.empty() && !queue.empty() && near.size() <= near_count_);
  if (&queue == &near) --near_count_;
  const Work work{queue.front(), is_for_owner};
  queue.pop_front();
  depots_[depot].tasks[++last_id_] = {work, version_};
  ++wanted_tasks_;
  set_cores(depot, depots_[depot].cores);
  last_chosen_ = depot;
  return {depot, last_id_, work};
}

auto ShuffleSchedule::next_order() -> std::optional<Order> {
  if (!orders_.empty()) {
    Order order = std::move(orders_.front());
    orders_.pop_front();
    return order;
  }
  is_stuck_ = is_stuck_ || (is_unable_here_ && cores_ == 0 && !waiting_.empty());
  // Tasks that have fetched all of their keys do not miss a lost lot.
  if (is_in_round_ || is_stuck_ || !(has_waiting_work() || is_kept_whole_)) return std::nullopt;
  if (!lost_.empty()) {
    is_in_round_ = true;
    std::ranges::sort(lost_);
    ENSURE(std::ranges::adjacent_find(lost_) == lost_.end());
    return Repeat{std::exchange(lost_, {})};
  }
  if (!unsealed_.empty() || !has_waiting_work()) return std::nullopt;
  // The owner gets its records in the order in which it has asked for them.
  if (depots_[vm::depot_here].tasks.empty() && (!for_owner_.empty() || cores_ == 0))
    return start(vm::depot_here, !for_owner_.empty());
  if (!idle_with_work_.empty()) return start(*idle_with_work_.begin(), false);
  if (waiting_.empty() || idle_.empty()) return std::nullopt;
  // Each depot gets one task before any gets a second, since each has a disk and a link of its own.
  const auto next = idle_.upper_bound(last_chosen_);
  return start(next == idle_.end() ? *idle_.begin() : *next, false);
}

}  // namespace m31::dataflow
