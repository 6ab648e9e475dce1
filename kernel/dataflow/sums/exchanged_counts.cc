#include "kernel/dataflow/sums/exchanged_counts.h"

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "kernel/data/varint.h"
#include "kernel/dataflow/splits/part_packing.h"
#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

// A task should get the words from so many bytes of parcels, in case hardly any of them repeats.
constexpr std::uint64_t counting_task_bytes = std::uint64_t{32} << 20;
constexpr std::size_t own_parcel_bytes = std::size_t{1} << 20;

bool skip_entry(std::string_view& counts) {
  std::string_view word;
  std::uint64_t count = 0;
  return data::read_sized(counts, word) && data::read_varint(counts, count);
}

}  // namespace

bool add_counts(words::FreqTable& table, std::string counts) {
  const std::size_t size = counts.size();
  std::size_t words = 0;
  for (std::string_view rest = counts; !rest.empty(); ++words)
    if (!skip_entry(rest)) return false;
  table.reserve(words);
  counts.append(words::FreqTable::padding, 0);
  for (const auto& share : words::FreqTable::divide_counts({counts.data(), size})) table.add_share(share);
  return true;
}

std::unique_ptr<ExchangedCounts> ExchangedCounts::begin(FlowRun& flow, vm::Fibril& owner,
                                                        const words::FreqTable& so_far) {
  const std::shared_ptr<vm::Scratch> scratch = owner.host->scratch(owner);
  if (!scratch || flow.expected_keys_in_results(so_far.size()) < scratch->sizes().exchanged_words_min) return nullptr;
  std::shared_ptr<Shuffle> shuffle = shuffle_of_flow(flow, {{depot::Arrangement::Kind::counts}, "freq", scratch});
  if (!shuffle) return nullptr;
  if (words::RunReport* const report = words::RunReport::of(owner)) report->add(scratch);
  return std::make_unique<ExchangedCounts>(std::move(shuffle));
}

// A task can only choose the most frequent words if it has all of their counts.
NativeStatus ExchangedCounts::send_own_counts(NativeCall& call, words::FreqTable& table) {
  if (table.size() > 0) own_counts_ = std::exchange(table, {}).take_counts();
  while (sent_bytes_ < own_counts_.size()) {
    if (const NativeStatus status = shuffle_->make_room(call); status != NativeStatus::done) return status;
    const std::string_view unsent = std::string_view(own_counts_).substr(sent_bytes_);
    std::string_view rest = unsent;
    while (!rest.empty() && unsent.size() - rest.size() < own_parcel_bytes) skip_entry(rest);
    shuffle_->add(part_of_parcel(unsent.substr(0, unsent.size() - rest.size())));
    sent_bytes_ = own_counts_.size() - rest.size();
  }
  own_counts_ = {};
  return NativeStatus::done;
}

NativeStatus ExchangedCounts::complete(NativeCall& call, words::FreqTable& table, std::uint64_t wanted) {
  const bool is_first = task_count_ == 0;
  if (is_first) {
    if (const NativeStatus status = send_own_counts(call, table); status != NativeStatus::done) return status;
    task_count_ = shuffle_->end_input(counting_task_bytes);
    shuffle_->assign(codec::encode(wanted));
  }
  // If a split that was read again has given other counts, the totals so far may not fit the rest.
  if (shuffle_->take_change() || is_first) {
    table = {};
    finished_tasks_ = 0;
    for (std::uint64_t share = 0; share < task_count_; ++share) shuffle_->add_work({{share, share + 1}});
  }
  shuffle_->show_progress(call.fibril, finished_tasks_, task_count_);
  if (const NativeStatus status = shuffle_->await_result(call); status != NativeStatus::done) return status;
  const std::optional<Shuffle::Result> result = shuffle_->take_result();
  if (!result) {
    ENSURE(finished_tasks_ == task_count_, finished_tasks_, task_count_);
    return NativeStatus::done;
  }
  std::optional<std::string> counts = unpack_counts(result->bytes);
  if (counts) words::spent(call, counts->size());
  if (!counts || !add_counts(table, std::move(*counts)))
    return shuffle_->raise(call, "an agent returned counts that cannot be decoded");
  shuffle_->figures().relayed_bytes += result->depot == vm::depot_here ? 0 : result->bytes.size();
  finished_tasks_ += result->keys.to - result->keys.from;
  return NativeStatus::again;
}

}  // namespace m31::dataflow
