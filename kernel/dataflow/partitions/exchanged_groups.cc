#include "kernel/dataflow/partitions/exchanged_groups.h"

#include <bit>

#include "kernel/data/codec.h"
#include "kernel/dataflow/partitions/agent_side_reducer.h"
#include "kernel/words/streams/bytes_result.h"

namespace m31::dataflow {
namespace {

// A depot can gather so much in its memory.
constexpr std::uint64_t grouping_task_bytes = std::uint64_t{16} << 20;
constexpr std::size_t reducer_job_bytes_max = std::size_t{256} << 20;

SentFindings findings_in(std::string_view bytes) {
  return codec::decode<SentFindings>(bytes).value_or(SentFindings{.failure = StagePlace()});
}

bool has_reducer_failed(std::string_view bytes) {
  const SentFindings found = findings_in(bytes);
  return found.failure || found.needs_one_table;
}

}  // namespace

ExchangedGroups::ExchangedGroups(std::shared_ptr<Shuffle> shuffle, std::shared_ptr<Findings> findings)
    : shuffle_(std::move(shuffle)),
      findings_(std::move(findings)),
      task_count_(std::bit_ceil(shuffle_->end_input(grouping_task_bytes))),
      repeater_(std::make_shared<TaskRepeater>(shuffle_, has_reducer_failed, false)) {}

void ExchangedGroups::start_reducers(vm::Fibril& owner, vm::Held function) {
  if (Reducer::copied_bytes(owner, function.value) > reducer_job_bytes_max) {
    leftovers_.emplace(StagePlace(), depot::all_hashes);
    return;
  }
  Reducer reducer(owner, function, nullptr);
  if (reducer.holds_handles()) return findings_->ask_for_one_table();
  // Outside of a sandbox, only the agent limits the memory.
  const std::size_t heap_bytes =
      shuffle_->exchange()->budget() ? shuffle_->scratch().free_bytes() / 4 * 3 : SIZE_MAX / 4;
  const auto& summaries = shuffle_->summaries();
  std::string state = reducer.encode();
  std::string code = shuffle_->exchange()->depots().code_for(state);
  shuffle_->assign(codec::encode(ReducerJob{
      std::move(code), std::move(state), {summaries.begin(), summaries.end()}, heap_bytes, owner.stack_bytes_max}));
  const std::uint64_t width = depot::all_hashes.to / task_count_;
  for (std::uint64_t from = 0; from < depot::all_hashes.to; from += width) shuffle_->add_work({{from, from + width}});
}

NativeStatus ExchangedGroups::take(NativeCall& call, const Shuffle::Result& result, StreamSorter& sorter) {
  if (result.receipt) {
    if (!items_) items_ = sorter.sort_in(shuffle_->exchange(), repeater_, call.fibril);
    if (!items_) return call.raise(ErrorKind::denied, "sort: this code may no longer use a scratch file");
    repeater_->pass_on(result, *items_);
  }
  SentFindings found = findings_in(result.bytes);
  if (found.failure) leftovers_.emplace(*found.failure, result.keys);
  findings_->add(std::move(found));
  reduced_hashes_ += result.keys.to - result.keys.from;
  if (findings_->needs_one_table()) shuffle_->cancel_work();
  return NativeStatus::again;
}

NativeStatus ExchangedGroups::reduce(NativeCall& call, vm::Held function, StreamSorter& sorter) {
  if (phase_ == Phase::fresh) {
    start_reducers(call.fibril, function);
    phase_ = Phase::reducing;
  }
  if (phase_ != Phase::reducing) return NativeStatus::done;
  shuffle_->show_progress(call.fibril, reduced_hashes_, depot::all_hashes.to);
  if (const NativeStatus status = findings_->pass_items_to(sorter, call); status != NativeStatus::done) return status;
  if (const NativeStatus status = shuffle_->await_result(call); status != NativeStatus::done) return status;
  if (const std::optional<Shuffle::Result> result = shuffle_->take_result()) return take(call, *result, sorter);
  shuffle_->show_progress(call.fibril, 1, 1);
  phase_ = Phase::idle;
  return NativeStatus::done;
}

void ExchangedGroups::begin_fetching(KeySpan hashes) {
  shuffle_->add_work({hashes, true});
  phase_ = Phase::fetching;
}

NativeStatus ExchangedGroups::fetch(NativeCall& call, PartitionSet& to) {
  if (phase_ != Phase::fetching) return NativeStatus::done;
  if (const NativeStatus status = to.make_room(call); status != NativeStatus::done) return status;
  if (const NativeStatus status = shuffle_->await_result(call); status != NativeStatus::done) return status;
  if (std::optional<Shuffle::Result> result = shuffle_->take_result()) {
    to.add_records(words::adopted_text(std::move(result->bytes)));
    return NativeStatus::again;
  }
  for (const std::string& summary : shuffle_->summaries())
    if (!to.add(data::Text(summary))) return shuffle_->raise(call, "an agent returned groups that cannot be decoded");
  phase_ = Phase::idle;
  return NativeStatus::done;
}

}  // namespace m31::dataflow
