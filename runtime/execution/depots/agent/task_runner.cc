#include "runtime/execution/depots/agent/task_runner.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/dataflow/sorting/sort_record.h"
#include "runtime/execution/depots/agent/count_lots.h"
#include "runtime/execution/depots/agent/group_lots.h"
#include "runtime/execution/depots/agent/part_saving.h"
#include "runtime/execution/depots/agent/row_lots.h"
#include "runtime/execution/depots/agent/sorted_lots.h"

namespace m31::runtime::depot {
namespace {

// A result covers so many bytes of records. If one of them makes the reducer fail, the owner has to fetch all.
constexpr std::uint64_t bytes_per_result = std::uint64_t{2} << 20;
constexpr std::size_t reducer_bytes_min = std::size_t{128} << 20;

std::uint64_t records_in(std::string_view block, Arrangement::Kind kind) {
  if (kind == Arrangement::Kind::rows || kind == Arrangement::Kind::counts) return block.size();
  std::uint64_t count = 0;
  while (kind == Arrangement::Kind::sorted ? dataflow::SortRecord().take_from(block)
                                           : dataflow::KeyedRecord().take_from(block))
    ++count;
  return count;
}

}  // namespace

TaskRunner::TaskRunner(Depot& depot)
    : depot_(depot),
      store_(depot.holdings.room_for_tasks()),
      reducer_(std::max(depot.means.memory_bytes / 4 * 3 / depot.means.cores, reducer_bytes_min)) {}

void TaskRunner::run() {
  for (;;) {
    task_ = depot_.tasks.next();
    early_end_.reset();
    carry_out();
    depot_.tasks.end(task_);
    depot_.shell.report({task_.stage, Ended{task_.id, early_end_.value_or(dataflow::TaskEnd::finished)}});
  }
}

void TaskRunner::carry_out() {
  if (task_.is_for_owner) return send_records(gather());
  switch (task_.arrangement.kind) {
    using enum Arrangement::Kind;
    case groups:
      return reduce(gather());
    case sorted:
      return encode(gather());
    case rows:
      return write();
    case table:
    case keys:
      return index(gather());
    case counts:
      return add_up(gather());
  }
}

// Tasks begin with different lots, so that they do not all ask the same depot at once. Rows are often all here.
std::vector<Run> TaskRunner::gather() {
  std::vector<const Source*> sources(task_.sources->size());
  for (std::size_t i = 0; i < sources.size(); ++i) sources[i] = &(*task_.sources)[(i + task_.id) % sources.size()];
  std::ranges::stable_partition(sources, [&](const Source* each) { return each->depot == depot_.setup.id; });
  const std::size_t runs_max =
      task_.arrangement.kind == Arrangement::Kind::rows ? task_.keys.to - task_.keys.from : SIZE_MAX;
  NumberedRuns numbered;
  Gathered moved;
  for (const Source* const source : sources)
    if (!early_end_ && numbered.size() < runs_max) gather_from(*source, numbered, moved);
  if (!early_end_) moved.keys = task_.keys;
  depot_.shell.report({task_.stage, moved});
  std::vector<Run> runs;
  for (auto& [number, run] : numbered)
    early_end_ ? discard_run(store_, std::move(run)) : runs.push_back(std::move(run));
  return runs;
}

void TaskRunner::gather_from(const Source& source, NumberedRuns& runs, Gathered& moved) {
  auto last = runs.end();
  for (std::optional<Cursor> at = Cursor(); at;) {
    const std::optional<Fetched> fetched =
        depot_.peers.fetch(source, {task_.stage, source.lot, task_.keys, task_.bounds, *at}, moved);
    if (!fetched) {
      early_end_ = dataflow::TaskEnd::stalled;
      return;
    }
    for (const auto& [run, records] : fetched->blocks) {
      if (records.empty()) continue;
      if (last == runs.end() || last->first != run) last = runs.emplace(run, Run());
      moved.records += records_in(records, task_.arrangement.kind);
      last->second.push_back(store_.put(records));
    }
    at = fetched->next;
  }
}

std::string TaskRunner::take_findings() {
  dataflow::DepotJob::Output output = reducer_.take_output();
  append_to_run(depot_.holdings.room_for_parcels(), output.parcel, parcel_);
  return std::move(output.findings);
}

void TaskRunner::report(std::uint64_t to, std::string bytes) {
  Result result{task_.id, to, std::move(bytes)};
  if (!parcel_.empty()) result.receipt = depot_.holdings.keep(std::exchange(parcel_, {}));
  if (!early_end_ && !depot_.tasks.may_report(task_)) early_end_ = dataflow::TaskEnd::finished;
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
  else if (task_.arrangement.kind == Arrangement::Kind::rows)
    each_sized_part(store_, std::move(runs),
                    [&](std::string_view part) { report(task_.keys.from, std::string(part)); });
  else
    each_sorted_block(store_, std::move(runs), task_.arrangement, send);
  report(task_.keys.to, std::move(records));
}

bool TaskRunner::prepare_reducer() {
  if (!early_end_ && !reducer_.prepare(task_.job, task_.arrangement.kind)) early_end_ = dataflow::TaskEnd::unable;
  return !early_end_;
}

void TaskRunner::reduce(std::vector<Run> runs) {
  std::uint64_t unreported_bytes = 0;
  std::string buffer;
  each_small_partition(store_, std::move(runs), task_.keys, [&](const dataflow::Partition& partition) {
    if (unreported_bytes > 0 && unreported_bytes + partition.bytes > bytes_per_result) {
      report(partition.prefix.first, take_findings());
      unreported_bytes = 0;
    }
    if (!prepare_reducer()) return;
    reducer_.begin_partition(partition.bytes);
    for (const dataflow::BlockStore::Block& block : partition.blocks) reducer_.add(store_.get(block, buffer));
    unreported_bytes += partition.bytes;
  });
  if (prepare_reducer()) report(task_.keys.to, take_findings());
}

// If the process dies, all later findings are empty, so the last ones speak for the whole range.
void TaskRunner::encode(std::vector<Run> runs) {
  prepare_reducer();
  std::uint64_t untaken_bytes = 0;
  each_sorted_block(store_, std::move(runs), task_.arrangement, [&](std::string_view block) {
    reducer_.begin_partition(block.size());
    reducer_.add(block);
    untaken_bytes += block.size();
    if (untaken_bytes < fetched_bytes_max) return;
    take_findings();
    untaken_bytes = 0;
  });
  if (!early_end_) report(task_.keys.to, take_findings());
}

void TaskRunner::index(std::vector<Run> runs) {
  if (early_end_) return;
  depot_.holdings.shards().add(task_.keys, store_, std::move(runs), task_.arrangement.kind == Arrangement::Kind::keys);
  report(task_.keys.to, depot_.peers.route());
}

void TaskRunner::add_up(std::vector<Run> runs) {
  const auto wanted = codec::decode<std::uint64_t>(task_.job ? *task_.job : "");
  report(task_.keys.to, totals_of_share(store_, std::move(runs), wanted.value_or(UINT64_MAX)));
}

void TaskRunner::write() {
  PartSaving saving(depot_.means, depot_.setup, task_.permit, task_.job ? *task_.job : "");
  if (!saving.failure()) each_sized_part(store_, gather(), [&](std::string_view part) { saving.add(part); });
  std::string written = early_end_ ? "" : saving.finish();
  if (const std::optional<std::string>& why = saving.failure()) {
    depot_.shell.send({Letter::Kind::remark, "cannot write parts: " + *why});
    early_end_ = dataflow::TaskEnd::unable;
  }
  report(task_.keys.to, std::move(written));
}

}  // namespace m31::runtime::depot
