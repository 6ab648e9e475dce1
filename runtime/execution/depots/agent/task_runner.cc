#include "runtime/execution/depots/agent/task_runner.h"

#include <algorithm>

#include "runtime/execution/depots/agent/group_lots.h"
#include "runtime/execution/depots/agent/sorted_lots.h"

namespace m31::runtime::depot {
namespace {

// A result covers so many bytes of records. If one of them makes the reducer fail, the owner has to fetch all.
constexpr std::uint64_t bytes_per_result = std::uint64_t{2} << 20;
constexpr std::size_t reducer_bytes_min = std::size_t{128} << 20;

}  // namespace

TaskRunner::TaskRunner(Depot& depot)
    : depot_(depot),
      store_(depot.holdings.room_for_tasks()),
      reducer_(depot.setup, std::max(depot.means.memory_bytes / 4 * 3 / depot.means.cores, reducer_bytes_min)) {}

void TaskRunner::run() {
  for (;;) {
    task_ = depot_.tasks.next();
    early_end_.reset();
    task_.is_for_owner ? send_records(gather()) : reduce(gather());
    depot_.tasks.end(task_);
    depot_.shell.report({task_.stage, Ended{task_.id, early_end_.value_or(words::TaskEnd::finished)}});
  }
}

// Tasks begin with different lots, so that they do not all ask the same depot at once.
std::vector<Run> TaskRunner::gather() {
  const std::vector<Source>& sources = *task_.sources;
  std::vector<Run> runs;
  Gathered moved;
  for (std::size_t i = 0; i < sources.size() && !early_end_; ++i)
    gather_from(sources[(i + task_.id) % sources.size()], runs, moved);
  depot_.shell.report({task_.stage, moved});
  return runs;
}

void TaskRunner::gather_from(const Source& source, std::vector<Run>& runs, Gathered& moved) {
  std::optional<std::uint64_t> last_run;
  for (std::optional<Cursor> at = Cursor(); at;) {
    const std::optional<Fetched> fetched =
        depot_.peers.fetch(source, {task_.stage, source.lot, task_.keys, task_.bounds, *at}, moved);
    if (!fetched) {
      early_end_ = words::TaskEnd::stalled;
      return;
    }
    for (const auto& [run, records] : fetched->blocks) {
      if (records.empty()) continue;
      if (std::exchange(last_run, run) != run) runs.emplace_back();
      runs.back().push_back(store_.put(records));
    }
    at = fetched->next;
  }
}

std::string TaskRunner::take_findings() {
  words::DepotJob::Output output = reducer_.take_output();
  append_to_run(depot_.holdings.room_for_parcels(), output.parcel, parcel_);
  return std::move(output.findings);
}

void TaskRunner::report(std::uint64_t to, std::string bytes) {
  Result result{task_.id, to, std::move(bytes)};
  if (!parcel_.empty()) result.receipt = depot_.holdings.keep(std::exchange(parcel_, {}));
  if (!early_end_ && !depot_.tasks.may_report(task_)) early_end_ = words::TaskEnd::finished;
  if (!early_end_) depot_.shell.report({task_.stage, std::move(result)});
}

void TaskRunner::send_records(std::vector<Run> runs) {
  std::string records;
  const auto send = [&](std::string_view block) {
    records += block;
    if (records.size() >= fetched_bytes_max) report(task_.keys.from, std::exchange(records, {}));
  };
  if (task_.arrangement.kind == Arrangement::Kind::groups)
    each_group_block(store_, std::move(runs), send);
  else
    each_sorted_block(store_, std::move(runs), task_.arrangement, send);
  report(task_.keys.to, std::move(records));
}

bool TaskRunner::prepare_reducer() {
  if (!early_end_ && !reducer_.prepare(task_.job)) early_end_ = words::TaskEnd::unable;
  return !early_end_;
}

void TaskRunner::reduce(std::vector<Run> runs) {
  std::uint64_t unreported_bytes = 0;
  std::string buffer;
  each_small_partition(store_, std::move(runs), task_.keys, [&](const words::Partition& partition) {
    if (unreported_bytes > 0 && unreported_bytes + partition.bytes > bytes_per_result) {
      report(partition.prefix.first, take_findings());
      unreported_bytes = 0;
    }
    if (!prepare_reducer()) return;
    reducer_.begin_partition(partition.bytes);
    for (const words::BlockStore::Block& block : partition.blocks) reducer_.add(store_.get(block, buffer));
    unreported_bytes += partition.bytes;
  });
  if (prepare_reducer()) report(task_.keys.to, take_findings());
}

}  // namespace m31::runtime::depot
