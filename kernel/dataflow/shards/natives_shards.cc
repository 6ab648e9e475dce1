// The native parts of share/m31/join_shards.m31, which describes their arguments.
#include <algorithm>

#include "kernel/dataflow/keyed/join_index.h"
#include "kernel/dataflow/shards/row_fetch.h"
#include "kernel/dataflow/splits/stream_parts.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/bytes_result.h"

namespace m31::dataflow {
namespace {

ShardedTable& sharded_table_of(const NativeCall& call) { return *words::native_object<ShardedTable>(call.args[0]); }
// Returns null in a mapper.
ShardedTable* table_of_shards(Slot shards) {
  return words::native_object<ShardedTable>(vm::as<ShardFacts>(shards)->table);
}

NativeStatus offer_shards(NativeCall& call) {
  vm::Root made(call.heap, vm::make_list(call.heap, true, 1));
  auto* const run = words::native_object<FlowRun>(call.args[0]);
  const std::shared_ptr<vm::Scratch> scratch = run ? call.fibril.host->scratch(call.fibril) : nullptr;
  if (scratch && run->projected(call.args[1]) >= scratch->sizes().sharded_bytes_min &&
      run->may_get_depots(call.fibril)) {
    words::Counted<ShardedTable> table(new ShardedTable(scratch, call.args[2] != 0));
    run->offer_exchange(std::bind_front(&ShardedTable::begin_exchange, std::shared_ptr(words::retained(*table))));
    vm::list_append(call.heap, made, vm::make_handle(call.heap, table.release()));
  }
  return done(call, made.get());
}

NativeStatus decline_shards(NativeCall& call) { return sharded_table_of(call).decline_exchange(), done(call, 0); }
NativeStatus have_shards_begun(NativeCall& call) { return done(call, sharded_table_of(call).has_begun()); }
NativeStatus add_to_shards(NativeCall& call) { return sharded_table_of(call).add(call, vm::text_of(call.args[1])); }

NativeStatus are_shards_asked_for(NativeCall& call) {
  const auto* const mapper = dynamic_cast<Mapper*>(call.fibril.host);
  return done(call, mapper && mapper->is_asked_for_records());
}

NativeStatus records_for_shards(NativeCall& call) {
  std::string part = records_of_batches(call.heap, call.args[1], call.args[0]);
  auto* const mapper = dynamic_cast<Mapper*>(call.fibril.host);
  if (mapper && vm::list_count(call.args[0]) == 0) part = mapper->leave_parcel(std::move(part));
  return words::done_with_bytes(call, std::move(part));
}

NativeStatus finish_shards(NativeCall& call) {
  ShardedTable& table = sharded_table_of(call);
  table.end_input(call.args[1]);
  const NativeStatus status = table.complete(call);
  return status == NativeStatus::done ? done(call, table.identity()) : status;
}

NativeStatus count_shards(NativeCall& call) { return done(call, sharded_table_of(call).map().shards.size()); }

// args: a flow, a join among its stages. The compiler calls this before each segment that may read ahead.
NativeStatus enter_shards(NativeCall& call) {
  const Slot shards = vm::as<Join>(call.args[1])->shards;
  if (vm::list_count(shards) == 0) return done(call, 0);
  ShardedTable* const table = table_of_shards(vm::list_at(shards, 0));
  if (!table) return dynamic_cast<Mapper&>(*call.fibril.host).expect_lookups(), done(call, 0);
  auto* const run = words::native_object<FlowRun>(call.args[0]);
  if (run && !run->join_with(*table)) return done(call, 0);
  const words::Counted<vm::ChunkSource> source =
      run ? words::retained(run->origin()) : root_of(call.heap, call.args[0]).source;
  table->expect_readers(source ? call.fibril.host->mapper_proxies(call.fibril, *source) : nullptr,
                        run && run->may_get_depots(call.fibril));
  return done(call, 0);
}

// A mapper gains a typed loop by a copy. The owner's copy would cross its link, so it waits longer.
NativeStatus is_copy_due(NativeCall& call) {
  constexpr std::uint64_t mappers_share = 16;
  const std::uint64_t fetched = call.args[1], count = call.args[2];
  const ShardedTable* const table = table_of_shards(call.args[0]);
  if (!table) return done(call, fetched > count / mappers_share);
  const bool is_long = fetched > count * table->scratch().sizes().fetches_per_row_max;
  return done(call, is_long || !table->has_readers_on_agents());
}

NativeStatus leave_shards(NativeCall& call) {
  if (ShardedTable* const table = table_of_shards(call.args[0])) {
    table->note_copy();
    vm::collect_before_next_call(call.fibril);  // The depots end with the last handle.
  }
  return done(call, 0);
}

// Two batches are alive at a time, and the collector copies them.
NativeStatus bytes_of_batch(NativeCall& call) {
  constexpr std::size_t bytes_min = 256 << 10, bytes_max = 8'000'000;
  const auto* const mapper = dynamic_cast<Mapper*>(call.fibril.host);
  const auto scratch = mapper ? nullptr : call.fibril.host->scratch(call.fibril);
  const std::size_t room = mapper    ? mapper->job().limits.heap_bytes / 8
                           : scratch ? scratch->free_bytes() / 32
                                     : SIZE_MAX;
  return done(call, std::clamp(room, bytes_min, bytes_max));
}

constexpr vm::NativeEntry shard_entries[] = {{"shards.offer", offer_shards},
                                             {"shards.decline", decline_shards},
                                             {"shards.haveBegun", have_shards_begun},
                                             {"shards.areAskedFor", are_shards_asked_for},
                                             {"shards.records", records_for_shards, 0, 1},
                                             {"shards.add", add_to_shards},
                                             {"shards.finish", finish_shards},
                                             {"shards.count", count_shards},
                                             {"shards.enter", enter_shards},
                                             {"shards.isCopyDue", is_copy_due},
                                             {"shards.rowsOfKeys", fetch_rows_of_keys},
                                             {"shards.rowsOfShard", fetch_rows_of_shard},
                                             {"shards.leave", leave_shards},
                                             {"shards.batchBytes", bytes_of_batch}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable shard_natives;
const NativeTable shard_natives = dataflow::shard_entries;
}  // namespace m31::vm
