#include "runtime/execution/inspect/work.h"

#include <algorithm>
#include <map>

#include "kernel/vm/look.h"
#include "runtime/execution/fibrils/wait_name.h"
#include "runtime/execution/inspect/fibril_walk.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

class ReasonCounts {
 public:
  void add(std::string_view reason, std::uint64_t count = 1) {
    if (reason.empty()) return;
    const auto known = std::ranges::find(counts_, reason, &Count::first);
    if (known == counts_.end())
      counts_.emplace_back(reason, count);
    else
      known->second += count;
  }
  void add(const ReasonCounts& other) {
    for (const auto& [reason, count] : other.counts_) add(reason, count);
  }
  std::string most_frequent() const {
    return counts_.empty() ? "" : std::string(std::ranges::max_element(counts_, {}, &Count::second)->first);
  }

 private:
  using Count = std::pair<std::string_view, std::uint64_t>;
  std::vector<Count> counts_;
};

struct FunctionTally {
  WorkRow row;
  ReasonCounts waits, stays;

  void add(const FunctionTally& other) {
    for (const auto sum : {&WorkRow::fibrils, &WorkRow::running, &WorkRow::ready, &WorkRow::waiting, &WorkRow::away,
                           &WorkRow::memory_bytes, &WorkRow::time_ns})
      row.*sum += other.row.*sum;
    waits.add(other.waits);
    stays.add(other.stays);
  }
};

bool awaits_remote_call(const FibrilRecord& fibril) {
  return fibril.state == FibrilState::calling && !fibril.is_detached && vm::operation_of(*fibril.vm) == "remote.next";
}

class ProcessorTally {
 public:
  void add(const FibrilRecord& fibril, const Offloader* offloader, bool is_asker) {
    FunctionTally& tally = tally_of(fibril);
    WorkRow& row = tally.row;
    ++row.fibrils;
    row.memory_bytes += memory_bytes_of(fibril);
    row.time_ns += time_ns_of(fibril);
    const bool is_away = offloader && Offloader::is_away(fibril);
    const std::string_view wait = is_asker ? "" : wait_name_of(fibril);
    row.away += is_away || (fibril.extra_ && fibril.extra_->resident) || awaits_remote_call(fibril);
    ++(!wait.empty() ? row.waiting : is_away || is_asker || is_running_here(fibril) ? row.running : row.ready);
    tally.waits.add(wait);
    if (offloader) tally.stays.add(offloader->why_stays(fibril));
  }
  const auto& functions() const { return functions_; }

 private:
  FunctionTally& tally_of(const FibrilRecord& fibril) {
    if (last_ && fibril.instance == last_->first.first && given_name_of(fibril) == last_->first.second)
      return last_->second;
    const auto [known, is_new] = functions_.try_emplace({fibril.instance, std::string(given_name_of(fibril))});
    if (is_new) known->second.row.function = work_name_of(fibril);
    last_ = &*known;
    return last_->second;
  }

  // A processor answers between two slices, when no fibril runs. One of those that are ready takes that place.
  bool is_running_here(const FibrilRecord& fibril) {
    if (fibril.state == FibrilState::running) return has_running_ = true;
    return fibril.state == FibrilState::runnable && !std::exchange(has_running_, true);
  }

  using Functions = std::map<std::pair<const core::FnInstance*, std::string>, FunctionTally>;  // with the given name
  Functions functions_;
  Functions::value_type* last_ = nullptr;
  bool has_running_ = false;
};

std::vector<WorkRow> merged_rows(const std::vector<ProcessorTally>& answers) {
  std::map<std::string, FunctionTally> by_name;
  for (const ProcessorTally& answer : answers)
    for (const auto& [function, tally] : answer.functions()) by_name[tally.row.function].add(tally);
  std::vector<WorkRow> rows;
  for (const auto& [name, tally] : by_name) {
    WorkRow& row = rows.emplace_back(tally.row);
    row.function = name;
    row.waits_for = tally.waits.most_frequent();
    row.stays = tally.stays.most_frequent();
  }
  constexpr std::uint64_t noticed_ns = 100'000'000;  // Smaller differences would make the rows jump between frames.
  std::ranges::stable_sort(rows, std::ranges::greater(),
                           [](const WorkRow& row) { return std::pair(row.time_ns / noticed_ns, row.fibrils); });
  return rows;
}

}  // namespace

std::string work_name_of(const FibrilRecord& fibril) {
  if (!given_name_of(fibril).empty()) return fibril.extra_->name;
  return fibril.is_root || !fibril.instance ? "main" : work_name_for(*fibril.instance);
}

std::uint64_t time_ns_of(const FibrilRecord& fibril) {
  return fibril.busy_ns + fibril.short_slices * FibrilRecord::short_slices_unit_ns;
}

std::uint64_t memory_bytes_of(const FibrilRecord& fibril) {
  if (!fibril.is_detached) return vm::memory_bytes(*fibril.vm) + sizeof(FibrilRecord);
  return (fibril.extra_ ? fibril.extra_->last_memory_bytes : 0) + sizeof(FibrilRecord);
}

void survey_work(Processor& asker, Scope scope, std::function<void(std::vector<WorkRow>)> done) {
  const std::uint64_t asker_id = scope.asker;
  walk_fibrils<ProcessorTally>(
      asker, std::move(scope),
      [asker_id](ProcessorTally& tally, Processor& processor, FibrilRecord& fibril) {
        if (!fibril.is_hidden) tally.add(fibril, processor.offloader(), fibril.id == asker_id);
      },
      [done = std::move(done)](const std::vector<ProcessorTally>& answers) { done(merged_rows(answers)); });
}

data::Datum work_rows(const std::vector<WorkRow>& rows) {
  using data::Datum;
  constexpr std::uint64_t ms = 1'000'000;
  std::vector<Datum> values;
  values.reserve(rows.size());
  for (const WorkRow& row : rows)
    values.push_back(Datum::of_items({Datum::of_text(row.function), int_value(row.fibrils), int_value(row.running),
                                      int_value(row.ready), int_value(row.waiting), Datum::of_text(row.waits_for),
                                      int_value(row.memory_bytes), int_value(row.time_ns / ms * ms),
                                      int_value(row.away), Datum::of_text(row.stays)}));
  return Datum::of_items(std::move(values));
}

}  // namespace m31::runtime
