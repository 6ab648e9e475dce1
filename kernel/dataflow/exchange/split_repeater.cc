#include "kernel/dataflow/exchange/split_repeater.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/dataflow/exchange/blocking_call.h"
#include "kernel/dataflow/splits/split_codec.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t repetitions_per_mapper = 3;

}  // namespace

std::shared_ptr<Shuffle> shuffle_of_flow(FlowRun& flow, Shuffle::Purpose purpose) {
  std::shared_ptr<vm::DepotProxies> depots = flow.open_depots();
  if (!depots) return nullptr;
  FlowRun::Repeatable repeatable = flow.repeatable();
  // These mappers repeat work that a sandbox has paid for, and that its code cannot make fail.
  auto exchange = std::make_shared<Exchange>(std::move(depots), std::move(repeatable.job.budget));
  const auto repeater = std::make_shared<SplitRepeater>(std::move(repeatable));
  auto shuffle = std::make_shared<Shuffle>(std::move(exchange), repeater, std::move(purpose));
  flow.leave_parcels(
      [weak = std::weak_ptr(shuffle), &repeater = *repeater](const Attempt& attempt, const Receipt& receipt) {
        const std::shared_ptr<Shuffle> to = weak.lock();
        if (!to) return;
        const ParcelNumber number = to->new_parcel();
        repeater.remember(number, attempt, receipt);
        to->put(number, receipt);
      });
  return shuffle;
}

void SplitRepeater::remember(ParcelNumber parcel, const Attempt& attempt, const Receipt& receipt) {
  recipes_.push_back({parcel, attempt.split.range, attempt.entry, attempt.carry_before, receipt.checksum,
                      attempt.outcome.work.read_ns + ns_for_tables(flow_.job)});
}

void SplitRepeater::recruit() {
  if (!mappers_) {
    mappers_ = std::make_shared<MapperPool>(*flow_.threads, flow_.job);
    agents_ = flow_.agents->another();
    flow_.tables.introduce_to(*agents_);
    mappers_->add_agents(agents_, *flow_.sent_job);
  }
  agents_->want(std::min(lost_.size() + running_.size(), flow_.job.limits.mappers), true);
}

void SplitRepeater::dismiss_mappers() {
  if (mappers_) mappers_->close();
  mappers_.reset();
  agents_.reset();
}

NativeStatus SplitRepeater::follow_tables(NativeCall& call) {
  dismiss_mappers();
  for (; !running_.empty(); running_.pop_back()) lost_.push_front(running_.back().recipe->parcel);
  if (const NativeStatus status = flow_.tables.complete(call, flow_.job.tables); status != NativeStatus::done)
    return status;
  SentJob job = codec::decode<SentJob>(*flow_.sent_job).value_or(SentJob());
  job.tables = flow_.job.tables;
  flow_.sent_job = std::make_shared<const std::string>(codec::encode(job));
  return NativeStatus::again;
}

// A mapper here is only made once the agents have failed at a split, because its parcels have to cross the shell's
// link.
void SplitRepeater::submit(Repetition& repetition) {
  const Recipe& recipe = *repetition.recipe;
  const auto attempt = repetition.attempt = std::make_shared<Attempt>();
  attempt->split.range = recipe.range;
  attempt->entry = recipe.entry;
  attempt->carry_before = recipe.carry;
  if (recipe.carry) attempt->carry_after = std::make_shared<std::string>();
  attempt->wants_records = attempt->leaves_parcel = attempt->is_repetition = true;
  if (const auto& holders = agents_->holding().holders; holders && !repetition.is_here)
    return mappers_->submit_held(attempt, holders_of_range(*holders, recipe.range, flow_.group_bytes), recipe.read_ns);
  if (repetition.is_here &&
      mappers_->counts().here < std::min<std::size_t>(flow_.threads->count(), flow_.job.limits.mappers)) {
    const std::string mapper = codec::decode<SentJob>(*flow_.sent_job).value_or(SentJob()).mapper;
    if (auto made = Mapper::decode(flow_.job, mapper, find_code_of_agents, agents_.get()))
      mappers_->add(std::move(made));
  }
  mappers_->submit(attempt, repetition.is_here ? SplitSchedule::Reach::here : SplitSchedule::Reach::blocks,
                   recipe.read_ns);
}

void SplitRepeater::deliver(const Repetition& done, Shuffle& to) const {
  const Outcome& outcome = done.attempt->outcome;
  const std::uint64_t checksum =
      outcome.receipt ? outcome.receipt->checksum : checksum_of_parcel(parcel_of_part(outcome.part_aside));
  if (std::exchange(done.recipe->checksum, checksum) != checksum) to.note_change();
  to.put(done.recipe->parcel, outcome.part_aside);
  if (outcome.receipt) to.put(done.recipe->parcel, *outcome.receipt);
}

NativeStatus SplitRepeater::supply(NativeCall& call, Shuffle& to) {
  if (lost_.empty() && running_.empty()) return dismiss_mappers(), NativeStatus::done;
  if (const vm::FlowBudget* const budget = to.exchange()->budget(); budget && !budget->refusal().empty())
    return BlockingCall::of(call.fibril) ? to.raise(call, budget->refusal())
                                         : call.raise(ErrorKind::denied, budget->refusal());
  if (const NativeStatus status = to.make_room(call); status != NativeStatus::done) return status;
  if (flow_.tables.have_changed()) return follow_tables(call);
  recruit();
  const bool is_starting = agents_->is_starting();
  const std::size_t mappers = std::max<std::size_t>(mappers_->counts().all(), is_starting ? 0 : 1);
  for (; !lost_.empty() && running_.size() < repetitions_per_mapper * mappers; lost_.pop_front())
    submit(running_.emplace_back(&*std::ranges::lower_bound(recipes_, lost_.front(), {}, &Recipe::parcel)));
  const Attempt* const first = running_.empty() ? nullptr : running_.front().attempt.get();
  if (!first || !mappers_->is_done(*first)) {
    mappers_->wake_after(first, to.wake_of(call.fibril));
    return NativeStatus::blocked;
  }
  if (first->outcome.has_succeeded) {
    deliver(running_.front(), to);
    running_.pop_front();
  } else if (flow_.tables.have_changed()) {
    return follow_tables(call);
  } else if (std::exchange(running_.front().is_here, true)) {
    return to.raise(call, "an agent was lost, and its part of " +
                              std::string(flow_.job.origin->text_name(first->split.first_text())) +
                              " cannot be read again; if that file has changed, run this again");
  } else {
    submit(running_.front());
  }
  return NativeStatus::again;
}

}  // namespace m31::dataflow
