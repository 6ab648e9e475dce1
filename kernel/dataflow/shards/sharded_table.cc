#include "kernel/dataflow/shards/sharded_table.h"

#include <algorithm>
#include <bit>

#include "kernel/data/codec.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

// A shard is copied in one message, which should stay in the cache of a core.
constexpr std::uint64_t wanted_shard_bytes = std::uint64_t{2} << 20;
constexpr std::uint32_t in_no_depot = UINT32_MAX;

}  // namespace

bool ShardedTable::begin_exchange(FlowRun& flow, vm::Fibril& owner) {
  using enum depot::Arrangement::Kind;
  if (!is_declined_) shuffle_ = shuffle_of_flow(flow, {{has_cells_ ? table : keys}, "joinBy", scratch_});
  if (words::RunReport* const report = shuffle_ ? words::RunReport::of(owner) : nullptr) report->add(scratch_);
  return true;
}

NativeStatus ShardedTable::add(NativeCall& call, std::string_view part) {
  if (!call.fibril.host->scratch(call.fibril))
    return call.raise(ErrorKind::denied, "joinBy: this code may no longer use a scratch file");
  if (const NativeStatus status = shuffle_->make_room(call); status != NativeStatus::done) return status;
  shuffle_->add(part);
  return done(call, 0);
}

void ShardedTable::end_input(std::uint64_t index_bytes) {
  if (!map_.shards.empty()) return;
  index_bytes_ = index_bytes;
  missing_count_ = std::bit_ceil(shuffle_->end_input(wanted_shard_bytes));
  map_.stage = shuffle_->stage();
  map_.shards.assign(missing_count_, in_no_depot);
  map_.summaries.assign(shuffle_->summaries().begin(), shuffle_->summaries().end());
  for (std::size_t shard = 0; shard < map_.shards.size(); ++shard) shuffle_->add_work({map_.hashes_of(shard)});
}

void ShardedTable::place(const Shuffle::Result& result) {
  if (result.keys.from == result.keys.to) return;
  auto known = std::ranges::find(map_.depots, result.depot, &depot::Source::depot);
  if (known == map_.depots.end()) known = map_.depots.insert(known, {0, result.depot, result.bytes});
  const auto index = static_cast<std::uint32_t>(known - map_.depots.begin());
  live_depots_.insert(index);
  if (std::exchange(map_.shards[map_.shard_of(result.keys.from)], index) == in_no_depot) --missing_count_;
}

std::uint64_t ShardedTable::loss_count() {
  Exchange& exchange = *shuffle_->exchange();
  exchange.take_events();
  if (std::erase_if(live_depots_, [&](std::uint32_t i) { return !exchange.cores().contains(map_.depots[i].depot); }) ==
      0)
    return loss_count_;
  for (std::size_t shard = 0; shard < map_.shards.size(); ++shard) {
    if (map_.shards[shard] == in_no_depot || live_depots_.contains(map_.shards[shard])) continue;
    map_.shards[shard] = in_no_depot;
    ++missing_count_;
    shuffle_->add_work({map_.hashes_of(shard)});
  }
  return ++loss_count_;
}

NativeStatus ShardedTable::complete(NativeCall& call) {
  loss_count();
  if (const NativeStatus status = shuffle_->refuse_change(call); status != NativeStatus::done) return status;
  if (missing_count_ == 0) return shuffle_->make_room(call);
  if (const NativeStatus status = shuffle_->await_result(call); status != NativeStatus::done) return status;
  while (const std::optional<Shuffle::Result> result = shuffle_->take_result()) place(*result);
  shuffle_->show_progress(call.fibril, map_.shards.size() - missing_count_, map_.shards.size());
  return NativeStatus::again;
}

SentTable ShardedTable::sent() const { return {identity(), index_bytes_, codec::encode(map_)}; }

void ShardedTable::expect_readers(std::shared_ptr<vm::MapperProxies> agents, bool are_at_work) {
  readers_ = std::move(agents);
  has_readers_on_agents_ = are_at_work;
}

void ShardedTable::prepare_for_keys() {
  if (const auto readers = std::exchange(readers_, nullptr)) readers->join_with(depots());
}

}  // namespace m31::dataflow
