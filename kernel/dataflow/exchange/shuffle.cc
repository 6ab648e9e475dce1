#include "kernel/dataflow/exchange/shuffle.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/dataflow/exchange/blocking_call.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/vm/rows_lost.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {
namespace {

constexpr std::uint64_t unkept_bytes_max = std::uint64_t{8} << 20;

}  // namespace

Shuffle::Shuffle(std::shared_ptr<Exchange> exchange, std::shared_ptr<ParcelSupplier> supplier, Purpose purpose)
    : exchange_(std::move(exchange)),
      supplier_(std::move(supplier)),
      scratch_(std::move(purpose.scratch)),
      function_(std::move(purpose.function)),
      arrangement_(purpose.arrangement),
      stage_(exchange_->add(*this)) {
  constexpr std::string_view activities[] = {"grouping", "sorting", "saving", "joining", "joining", "counting"};
  figures_->activity = activities[std::to_underlying(arrangement_.kind)];
  scratch_->stage = figures_;
  for (const auto& [depot, cores] : exchange_->cores()) add_depot(depot, cores);
  exchange_->take_events();
}

Shuffle::~Shuffle() {
  exchange_->remove(stage_);
  exchange_->depots().log(figures_->text());
}

NativeStatus Shuffle::raise(NativeCall& call, std::string_view why) const {
  const std::string message = function_ + ": " + std::string(why);
  if (BlockingCall::of(call.fibril)) throw vm::RowsLost(message);
  return call.raise(ErrorKind::io_error, message);
}

std::function<void()> Shuffle::wake_of(vm::Fibril& fibril) const {
  BlockingCall* const blocking = BlockingCall::of(fibril);
  return blocking ? blocking->wake_of(fibril) : scratch_->wake_of(fibril);
}

void Shuffle::send(vm::DepotId to, decltype(depot::Order::what) order) const {
  exchange_->depots().send(to, codec::encode(depot::Order{stage_, std::move(order)}));
}

NativeStatus Shuffle::wait(NativeCall& call) const {
  exchange_->depots().await(wake_of(call.fibril));
  return NativeStatus::blocked;
}

// ---- parcels

NativeStatus Shuffle::make_room(NativeCall& call) {
  exchange_->take_events();
  if (!exchange_->failure().empty()) return raise(call, exchange_->failure());
  return unkept_bytes_ > unkept_bytes_max ? wait(call) : NativeStatus::done;
}

void Shuffle::count(ParcelNumber number, Placed placed) {
  if (depots_.try_emplace(placed.depot).second && placed.depot != vm::depot_here) ++figures_->agents;
  if (number < placed_.size() && arrangement_.has_fixed_numbers) placed_[number] = placed;
  if (task_count_ > 0) return;
  figures_->bytes += placed.bytes;
  ++figures_->parcels;
  if (arrangement_.kind != depot::Arrangement::Kind::rows) return;
  placed_.resize(std::max<std::size_t>(placed_.size(), number + 1));
  placed_[number] = placed;
}

void Shuffle::put(ParcelNumber number, std::string_view part) {
  if (!part.empty()) summaries_.emplace(part_without_parcel(part));
  const std::string_view parcel = parcel_of_part(part);
  if (parcel.empty()) return;
  unkept_bytes_ += parcel.size();
  commit({vm::depot_here, parcel.size()}, {arrangement_, 0, number, 0, parcel});
}

void Shuffle::put(ParcelNumber number, const Receipt& receipt) {
  exchange_->take_events();
  commit({receipt.depot, receipt.bytes}, {arrangement_, 0, number, receipt.ticket});
}

void Shuffle::commit(Placed placed, depot::Commit order) {
  order.lot = placed.lot = schedule_.place(order.number, placed.depot).value_or(0);
  count(order.number, placed);
  audit_.placed(order.lot, placed.bytes);
  if (order.lot != 0) send(placed.depot, order);
}

void Shuffle::note_change() {
  has_changed_ = true;
  cancel_work();
}

NativeStatus Shuffle::refuse_change(NativeCall& call) const {
  return has_changed_ ? raise(call,
                              "an agent was lost, and repeating its work gave other rows than before, as a program "
                              "in `sh.map` can; run this again")
                      : NativeStatus::done;
}

std::uint64_t Shuffle::end_input(std::uint64_t task_bytes) {
  if (task_count_ > 0) return task_count_;
  if (next_parcel_ > 0) audit_.compare(next_parcel_, figures_->parcels, "parcels");
  schedule_.end_round();
  return task_count_ = schedule_.task_count(figures_->bytes, task_bytes);
}

void Shuffle::hear(vm::DepotId, depot::Kept kept) { unkept_bytes_ -= std::min(unkept_bytes_, kept.bytes); }

void Shuffle::hear(vm::DepotId from, depot::Sealed sealed) {
  if (!schedule_.sealed(from, sealed.lot)) return;
  audit_.sealed(sealed.lot, sealed.bytes, sealed.records);
  depots_[from].route = std::move(sealed.route);
  splitters_.add(sealed.lot, std::move(sealed.samples));
}

void Shuffle::carry_out(const ShuffleSchedule::Seal& order) const {
  send(order.depot,
       depot::Seal{order.lot, task_count_, figures_->bytes / task_count_ / KeySplitters::samples_per_task});
}

void Shuffle::carry_out(const ShuffleSchedule::Repeat& order) {
  figures_->repeated_parcels += order.parcels.size();
  supplier_->repeat(order.parcels);
}

// ---- tasks

void Shuffle::assign(std::string job) {
  job_ = std::move(job);
  ++job_version_;
}

void Shuffle::cancel_work() {
  schedule_.cancel_work();
  results_.clear();
}

void Shuffle::carry_out(const ShuffleSchedule::Start& order) {
  audit_.started(schedule_);
  depot::Start start{order.task, order.work.keys, order.work.is_for_owner, arrangement_};
  if (arrangement_.kind == depot::Arrangement::Kind::sorted)
    start.bounds = splitters_.bounds(start.keys.from, task_count_, schedule_.lots());
  if (const auto permit = permits_.find(start.keys.from); permit != permits_.end()) {
    start.permit = permit->second.text;
    permit->second.is_sent = true;
  }
  Informed& informed = depots_[order.depot];
  if (std::exchange(informed.lots_version, schedule_.version()) != schedule_.version()) {
    std::vector<depot::Source>& sources = start.sources.emplace();
    for (const auto& [lot, depot] : schedule_.lots()) sources.push_back({lot, depot, depots_[depot].route});
  }
  if (!start.is_for_owner && std::exchange(informed.job_version, job_version_) != job_version_) start.job = job_;
  send(order.depot, std::move(start));
}

void Shuffle::hear(vm::DepotId, depot::Gathered gathered) {
  audit_.gathered(gathered.keys, gathered.records, schedule_);
  figures_->direct_bytes += gathered.direct_bytes;
  figures_->relayed_bytes += gathered.relayed_bytes;
}

void Shuffle::hear(vm::DepotId from, depot::Result result) {
  if (const std::optional<KeySpan> keys = schedule_.advanced(from, result.task, result.to))
    results_.push_back({std::move(result), from, *keys});
  else
    send(from, depot::Cancel{result.task});
}

// The processor time of a task is not known while it runs, so a sandbox pays for the time that it waits for each.
NativeStatus Shuffle::catch_up(NativeCall& call) {
  if (const auto since = std::exchange(waits_since_, std::nullopt); since && exchange_->budget())
    exchange_->budget()->commit(0, ns_since(*since) * schedule_.running_tasks());
  exchange_->take_events();
  if (!exchange_->failure().empty()) return raise(call, exchange_->failure());
  if (!audit_.failure().empty()) return raise(call, audit_.failure());
  while (const auto order = schedule_.next_order()) std::visit([this](const auto& each) { carry_out(each); }, *order);
  return NativeStatus::done;
}

NativeStatus Shuffle::repeat_lost(NativeCall& call) {
  if (const NativeStatus status = supplier_->supply(call, *this); status != NativeStatus::done) return status;
  schedule_.end_round();
  return NativeStatus::again;
}

NativeStatus Shuffle::make_whole(NativeCall& call) {
  schedule_.keep_whole();
  if (const NativeStatus status = catch_up(call); status != NativeStatus::done) return status;
  if (has_changed_) return refuse_change(call);
  return schedule_.is_in_round() ? repeat_lost(call) : is_whole() ? NativeStatus::done : wait(call);
}

NativeStatus Shuffle::await_result(NativeCall& call, bool may_get_stuck) {
  if (const NativeStatus status = catch_up(call); status != NativeStatus::done || !results_.empty()) return status;
  if (is_stuck())
    return may_get_stuck ? NativeStatus::done : raise(call, "no machine could start a process for the partitions");
  if (schedule_.is_in_round()) return repeat_lost(call);
  if (!schedule_.has_work()) return NativeStatus::done;
  waits_since_ = std::chrono::steady_clock::now();
  return wait(call);
}

auto Shuffle::take_result() -> std::optional<Result> {
  if (results_.empty()) return std::nullopt;
  Result result = std::move(results_.front());
  results_.pop_front();
  send(result.depot, depot::Proceed{result.task});
  return result;
}

void Shuffle::show_progress(vm::Fibril& owner, std::uint64_t done, std::uint64_t total) const {
  if (BlockingCall::of(owner)) return;
  const double share = static_cast<double>(std::min(done, total)) / static_cast<double>(total);
  const std::uint64_t bytes = figures_->bytes;
  scratch_->show_progress(owner, figures_->activity, static_cast<std::uint64_t>(share * static_cast<double>(bytes)),
                          bytes);
}

}  // namespace m31::dataflow
