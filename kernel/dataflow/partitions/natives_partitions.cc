// The native parts of share/m31/partitions.m31, which describes their arguments. A partitioner and a sorter are each
// passed as a list of one handle.
#include "kernel/dataflow/partitions/partitioner.h"
#include "kernel/dataflow/splits/flow_run.h"
#include "kernel/dataflow/splits/node_sources.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/raise.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {
namespace {

Partitioner& partitioner_of(const NativeCall& call) {
  Partitioner& partitioner = *words::native_object<Partitioner>(vm::list_at(call.args[0], 0));
  partitioner.resume_in(call.fibril);
  return partitioner;
}
PartitionTask& task_of(const NativeCall& call) { return *words::native_object<PartitionTask>(call.args[0]); }
StreamSorter& result_sorter_of(const NativeCall& call) {
  return *words::native_object<StreamSorter>(vm::list_at(call.args[1], 0));
}
Reduction& reduction_of(const NativeCall& call) { return partitioner_of(call).reduction(call.fibril); }
vm::Held argument_of(const NativeCall& call, std::size_t number) { return {call.types[number], call.args[number]}; }

bool has_many_reducers(const NativeCall& call, const vm::Scratch& scratch, std::uint64_t threads_min) {
  const auto* const run = words::native_object<FlowRun>(call.args[0]);
  return run && scratch.has_folder() && (scratch.thread_count() >= threads_min || run->may_get_depots(call.fibril));
}

NativeStatus start_partitioner(NativeCall& call) {
  words::before_flow(call);
  vm::Root made(call.heap, vm::make_list(call.heap, true, 1));
  const auto* const mapper = words::native_object<Mapper>(call.args[0]);
  const bool keeps_result = call.fibril.host && !words::native_object<ShareSource>(call.args[0]);
  std::shared_ptr<vm::Scratch> scratch = keeps_result ? call.fibril.host->last_resort_scratch(call.fibril) : nullptr;
  if (scratch && call.args[2] > 0 && !has_many_reducers(call, *scratch, call.args[2])) scratch.reset();
  if (scratch || (mapper && mapper->is_asked_for_records())) {
    auto* const partitioner = new Partitioner(std::move(scratch), vm::text_of(call.args[1]), call.fibril);
    if (keeps_result && call.fibril.host->must_stay_savable(call.fibril)) partitioner->stay_savable();
    if (mapper && !mapper->leaves_parcel()) partitioner->keep_tables_small();
    vm::list_append(call.heap, made, vm::make_handle(call.heap, partitioner));
  }
  return done(call, made.get());
}

NativeStatus has_scratch_folder(NativeCall& call) {
  const auto scratch = call.fibril.host ? call.fibril.host->scratch(call.fibril) : nullptr;
  return done(call, scratch && scratch->has_folder());
}

NativeStatus review_table(NativeCall& call) {
  if (vm::list_count(call.args[0]) == 0) return done(call, INT64_MAX);
  Partitioner& partitioner = partitioner_of(call);
  const TableLimits::Size size{call.args[2], call.args[3], call.args[4]};
  const bool is_reluctant = call.args[5] != 0;
  auto* const run = words::native_object<FlowRun>(call.args[1]);
  const bool is_full = !partitioner.is_stuck() && partitioner.is_full(call.fibril, run, size, is_reluctant);
  if (run) run->ask_for_records(partitioner.keeps_tables_small(size.rows));
  return done(call, is_full ? 0 : size.rows + partitioner.rows_between_reviews());
}

NativeStatus review_join(NativeCall& call) {
  return done(
      call, vm::list_count(call.args[0]) > 0 && partitioner_of(call).is_too_large_for_join(call.args[1], call.args[2]));
}

NativeStatus is_mappers_partitioner(NativeCall& call) {
  return done(call, vm::list_count(call.args[0]) > 0 && partitioner_of(call).is_in_mapper());
}

NativeStatus put_records(NativeCall& call) { return partitioner_of(call).put(call); }
NativeStatus take_record_part(NativeCall& call) {
  return words::done_with_bytes(
      call, dynamic_cast<Mapper&>(*call.fibril.host).leave_parcel(partitioner_of(call).take_part()));
}
NativeStatus add_record_part(NativeCall& call) {
  return partitioner_of(call).add_part(call, words::counted_text(call.args[1]));
}

NativeStatus next_leftover(NativeCall& call) {
  return reduction_of(call).next_leftover(call, result_sorter_of(call), argument_of(call, 2));
}
NativeStatus all_partitions(NativeCall& call) { return reduction_of(call).all_as_one(call, result_sorter_of(call)); }

NativeStatus reduced_item_count(NativeCall& call) {
  const Findings& findings = partitioner_of(call).findings();
  return done(call, findings.needs_one_table() ? static_cast<Slot>(-1) : findings.item_count());
}

NativeStatus with_reduced_columns(NativeCall& call) {
  const types::Type* const row = partitioner_of(call).findings().columns();
  return done(call, row ? vm::make_empty_table(call.heap, row) : call.args[1]);
}

NativeStatus close_partitioner(NativeCall& call) {
  if (vm::list_count(call.args[0]) > 0) partitioner_of(call).close();
  return done(call, 0);
}

NativeStatus next_partition_records(NativeCall& call) { return task_of(call).next_records(call, call.args[2]); }
NativeStatus heavy_partition_key(NativeCall& call) { return task_of(call).heavy_key(call); }
NativeStatus deliver_items(NativeCall& call) {
  return task_of(call).deliver(call, argument_of(call, 1), argument_of(call, 2));
}

NativeStatus reach_place(NativeCall& call) {
  task_of(call).reach(static_cast<std::int64_t>(call.args[1]), argument_of(call, 2));
  return done(call, 0);
}

std::int64_t fast_reach_place(vm::Stepper&, Slot& result, Slot task, Slot stage, Slot position) noexcept {
  words::native_object<PartitionTask>(task)->reach(static_cast<std::int64_t>(stage), position);
  result = 0;
  return 1;
}
vm::FastPath fast_path_of_reach(std::span<const types::Type* const> types) {
  return types[2]->kind == types::TypeKind::int_ ? fast_reach_place : nullptr;
}

NativeStatus agree_on_fact(NativeCall& call) {
  Findings& findings = task_of(call).findings();
  static_cast<std::int64_t>(call.args[2]) < 0 ? findings.ask_for_one_table()
                                              : findings.agree(call.args[1], call.args[2]);
  return done(call, 0);
}

Slot is_review_due(Slot rows, Slot due) { return static_cast<std::int64_t>(rows) >= static_cast<std::int64_t>(due); }

NativeStatus error_of_memory(NativeCall& call) { return done(call, vm::memory_error()); }

constexpr vm::NativeEntry partition_entries[] = {{"partitioner.memoryError", error_of_memory},
                                                 {"partitioner.start", start_partitioner},
                                                 {"partitioner.hasFolder", has_scratch_folder},
                                                 {"partitioner.review", review_table},
                                                 vm::quick_entry<is_review_due>("partitioner.isDue"),
                                                 {"partitioner.reviewJoin", review_join},
                                                 {"partitioner.isInMapper", is_mappers_partitioner},
                                                 {"partitioner.put", put_records},
                                                 {"partitioner.take", take_record_part},
                                                 {"partitioner.add", add_record_part},
                                                 {"partitioner.leftover", next_leftover},
                                                 {"partitioner.all", all_partitions},
                                                 {"partitioner.count", reduced_item_count},
                                                 {"partitioner.columns", with_reduced_columns, 0b10},
                                                 {"partitioner.close", close_partitioner},
                                                 {"partition.next", next_partition_records},
                                                 {"partition.heavyKey", heavy_partition_key},
                                                 {"partition.deliver", deliver_items},
                                                 {"partition.reach", reach_place, 0, 0, fast_path_of_reach},
                                                 {"partition.agree", agree_on_fact}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable partition_natives;
const NativeTable partition_natives = dataflow::partition_entries;
}  // namespace m31::vm
