#include "runtime/shared_store/replica/shards/spread_reads.h"

#include <algorithm>
#include <memory>

#include "kernel/data/codec.h"

namespace m31::runtime::replication {

// It is empty if there are none. Otherwise the other queries leave gaps.
std::vector<std::optional<queries::Query>> SpreadReads::spread_queries_of(const Read& read) const {
  std::vector<std::optional<queries::Query>> all;
  for (std::size_t i = 0; i < read.queries.size() && !root_.map().spaces.empty(); ++i) {
    auto query = codec::decode<queries::Query>(read.queries[i]);
    if (!query || !concerns_shards(*query, root_.map())) continue;
    all.resize(read.queries.size());
    all[i] = std::move(query);
  }
  return all;
}

bool SpreadReads::concerns(const Read& read) const { return !spread_queries_of(read).empty(); }

bool SpreadReads::take(Ticket ticket, Read& read) {
  auto all = spread_queries_of(read);
  if (all.empty()) return false;
  root_.tickets.set_stage(ticket, feeder_ ? Tickets::Stage::led : Tickets::Stage::here);
  const auto latest = std::make_shared<std::optional<ReadPlan>>();
  auto plan = [this, latest, all = std::move(all)] {
    const Sightings none;
    const ShardView view = feeder_ ? feeder_->view() : ShardView{root_.map(), *root_.disks, none};
    return latest->emplace(root_, view, catalogue_, all).calls();
  };
  asker_.gather(std::move(plan), [this, ticket, latest, read = std::move(read)](auto answers) mutable {
    complete_(ticket, std::move(read), [latest, answers = std::move(answers)] { return (*latest)->finish(answers); });
  });
  return true;
}

void SpreadReads::begin_backup(Ticket ticket) {
  struct Backup {
    store::Result<std::shared_ptr<RootMoment>> moment;
    BackupViews views;
  };
  const auto backup = std::make_shared<Backup>();
  const auto plan = [this, backup] {
    *backup = {RootMoment::open(*root_.environment, catalogue_), {root_.host.random(), root_.state.used_bytes}};
    std::vector<ShardCall> calls;
    if (backup->moment)
      (*backup->moment)->map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
        const auto& part = backup->views.parts.emplace_back(shard, Holder{}, root_.host.random());
        calls.push_back({shard, asks::OpenView{part.view, true}, row.last.stamp});
      });
    return calls;
  };
  asker_.gather(plan, [this, ticket, backup](const std::vector<ShardAnswer>& answers) {
    if (!backup->moment) return root_.tickets.fail(ticket, backup->moment.error());
    for (std::size_t i = 0; i < answers.size(); ++i) {
      const auto report = decode_answer<CopyReport>(answers[i].bytes);
      if (!report) return root_.tickets.fail(ticket, report.error());
      backup->views.parts[i].holder = answers[i].holder;
      backup->views.parts[i].size_bytes = report->used_bytes - report->reusable_bytes;
    }
    views_.add(backup->views.root_view, {*backup->moment, &(*backup->moment)->txn}, RowViews::Rows::of_root_for_backup);
    root_.tickets.answer(ticket, Response::Status::done, codec::encode(backup->views));
  });
}

void SpreadReads::tick() {
  asker_.tick();
  views_.tick();
}

}  // namespace m31::runtime::replication
