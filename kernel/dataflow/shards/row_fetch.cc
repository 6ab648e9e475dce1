#include "kernel/dataflow/shards/row_fetch.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/dataflow/exchange/pending_answer.h"
#include "kernel/dataflow/partitions/keyed_records.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {
namespace {

// The rows of one key, or of one shard, cannot be fetched in parts.
constexpr std::uint64_t undivided_bytes_max = std::uint64_t{256} << 20;

class RowFetch final : public words::NativeObject {
 public:
  static RowFetch& of(NativeCall& call) {
    return words::job_of<RowFetch>(call, [&] { return new RowFetch(call); });
  }

  void prepare_for_keys() const {
    if (table_) table_->prepare_for_keys();
  }
  bool may_copy() const {
    return table_ ? table_->fits_here()
                  : memory_for_copies() > 0 && mapper_->job().tables[number_].bytes_for_copy() > 0;
  }
  std::uint64_t memory_for_copies() const { return table_ ? 0 : mapper_->job().bytes_for_copies(); }

  NativeStatus run(NativeCall& call, const std::function<depot::Lookup(const ShardMap&)>& make_lookup) {
    if (!answer_) {
      const NativeStatus status = table_ ? table_->complete(call) : NativeStatus::done;
      if (status != NativeStatus::done) return status;
      if (map().shards.empty()) return mapper_->give_up();
      ask(codec::encode(make_lookup(map())));
    }
    const std::optional<std::string> bytes =
        answer_->take([&] { return table_ ? table_->scratch().wake_of(call.fibril) : mapper_->wake(); });
    if (!bytes) return NativeStatus::blocked;
    answer_.reset();
    if (const auto found = codec::decode<depot::Found>(*bytes)) return deliver(call, *found);
    if (!table_) return mapper_->give_up();
    if (const NativeStatus status = table_->complete(call); status != NativeStatus::done) return status;
    return call.raise(ErrorKind::io_error, "joinBy: an agent returned rows that cannot be decoded");
  }

 private:
  explicit RowFetch(NativeCall& call)
      : table_(words::native_object<ShardedTable>(words::first_argument(call))),
        mapper_(words::native_object<Mapper>(words::first_argument(call))) {
    if (table_) return;
    const std::vector<SentTable>& tables = mapper_->job().tables;
    number_ = std::ranges::find(tables, vm::as<ShardFacts>(call.args[1])->id, &SentTable::id) - tables.begin();
    sent_map_ = codec::decode<ShardMap>(tables.at(number_).shards).value_or(ShardMap());
  }

  const ShardMap& map() const { return table_ ? table_->map() : sent_map_; }

  void ask(std::string lookup) {
    answer_ = std::make_shared<PendingAnswer>();
    const auto answered = [weak = std::weak_ptr(answer_)](std::string bytes) {
      if (const auto answer = weak.lock()) answer->set(std::move(bytes));
    };
    table_ ? table_->depots().look_up(std::move(lookup), answered)
           : mapper_->job().look_up(number_, std::move(lookup), answered);
  }

  NativeStatus deliver(NativeCall& call, const depot::Found& found) const {
    vm::Root result(call.heap, vm::make_list(call.heap, true, 1));
    if (found.are_too_many) return done(call, result.get());
    FlatTypes types;
    for (const std::string& summary : map().summaries) records_of_part(summary, types);
    words::spent(call, found.records.size());
    const Slot batches =
        batches_of_records(call.heap, call.result_type->args[0]->args[0], call.args[1], types, found.records);
    vm::list_append(call.heap, result, batches);
    return done(call, result.get());
  }

  ShardedTable* const table_;  // One of these two is null.
  Mapper* const mapper_;
  std::size_t number_ = 0;
  ShardMap sent_map_;
  std::shared_ptr<PendingAnswer> answer_;
};

std::vector<std::uint32_t> shard_hashes_of(Slot keys) {
  std::vector<std::uint32_t> hashes;
  for (const Slot key : std::span(vm::items_of(keys), vm::list_count(keys)))
    if (key) hashes.push_back(shard_hash(hash_of_join_key(key)));
  return hashes;
}

}  // namespace

NativeStatus fetch_rows_of_keys(NativeCall& call) {
  RowFetch& fetch = RowFetch::of(call);
  fetch.prepare_for_keys();
  return fetch.run(call, [&](const ShardMap& map) {
    std::vector<std::uint32_t> hashes = shard_hashes_of(call.args[2]);
    return map.lookup_of_hashes(std::move(hashes),
                                vm::list_count(call.args[2]) > 1 ? SentTable::answer_bytes_max : undivided_bytes_max);
  });
}

NativeStatus fetch_rows_of_shard(NativeCall& call) {
  RowFetch& fetch = RowFetch::of(call);
  if (call.args[2] == 0 && !fetch.may_copy()) return done(call, vm::make_list(call.heap, true, 0));
  return fetch.run(call, [&](const ShardMap& map) {
    depot::Lookup lookup = map.lookup_of_shard(call.args[2], undivided_bytes_max);
    lookup.memory_bytes = fetch.memory_for_copies();
    return lookup;
  });
}

}  // namespace m31::dataflow
