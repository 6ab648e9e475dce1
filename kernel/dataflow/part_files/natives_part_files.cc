// The native functions with which share/m31/table_saving.m31 lets depots write part files.
#include "kernel/data/codec.h"
#include "kernel/dataflow/part_files/exchanged_save.h"
#include "kernel/dataflow/part_files/sorted_rows_job.h"
#include "kernel/dataflow/sorting/stream_sorter.h"
#include "kernel/formats/saving/saver.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

formats::Saver& saver_of(const NativeCall& call) { return *words::native_object<formats::Saver>(call.args[0]); }

// Returns null if only the host can write the file in this list.
std::shared_ptr<ExchangedSave::Plan> plan_of_file(Slot list) {
  const auto* const file =
      vm::list_count(list) > 0 ? words::native_object<formats::PartsElsewhere>(vm::list_at(list, 0)) : nullptr;
  return file && file->plan->part_bytes > 0 ? file->plan : nullptr;
}

NativeStatus review_save(NativeCall& call) {
  const auto plan = plan_of_file(call.args[1]);
  auto* const flow = words::native_object<FlowRun>(call.args[2]);
  const auto scratch =
      plan && flow && flow->may_get_depots(call.fibril) ? call.fibril.host->scratch(call.fibril) : nullptr;
  auto rows = scratch ? shuffle_of_flow(*flow, ExchangedSave::purpose(saver_of(call).name, scratch)) : nullptr;
  if (!rows) return done(call, 0);
  if (words::RunReport* const report = words::RunReport::of(call.fibril)) report->add(scratch);
  saver_of(call).exchanged = std::make_shared<ExchangedSave>(std::move(rows), plan);
  return done(call, 0);
}

NativeStatus leave_saved_rows(NativeCall& call) {
  formats::Saver& saver = saver_of(call);
  return saver.exchanged ? saver.exchanged->add(call, saver.encoder) : done(call, 0);
}

NativeStatus is_sorted_in_depots(NativeCall& call) {
  auto* const sorter = words::native_object<StreamSorter>(call.args[1]);
  if (!sorter || !sorter->unread_shuffle() || saver_of(call).encoder.computes_keys()) return done(call, 0);
  const NativeStatus status = sorter->pass_block_on(call);
  return status == NativeStatus::done ? done(call, 1) : status;
}

NativeStatus encode_sorted_rows(NativeCall& call) {
  formats::Saver& saver = saver_of(call);
  if (!saver.exchanged) {
    const auto plan = plan_of_file(call.args[1]);
    const auto scratch = plan ? call.fibril.host->scratch(call.fibril) : nullptr;
    if (!scratch) return done(call, 0);
    if (words::RunReport* const report = words::RunReport::of(call.fibril)) report->add(scratch);
    const StreamSorter& sorter = *words::native_object<StreamSorter>(call.args[2]);
    SortedRowsJob job{sorter.records().encode()};
    saver.encoder.write_to(job.encoder);
    saver.exchanged = std::make_shared<ExchangedSave>(sorter.unread_shuffle(), codec::encode(job),
                                                      ExchangedSave::purpose(saver.name, scratch), plan);
  }
  return saver.exchanged->await_encoding(call, saver.encoder);
}

NativeStatus plan_saved_parts(NativeCall& call) {
  saver_of(call).exchanged->plan_parts();
  return done(call, 0);
}

NativeStatus write_in_depots(NativeCall& call) { return saver_of(call).exchanged->write(call, saver_of(call).encoder); }
NativeStatus fetch_saved_rows(NativeCall& call) {
  return saver_of(call).exchanged->fetch(call, saver_of(call).encoder);
}

NativeStatus close_saver(NativeCall& call) {
  saver_of(call).exchanged.reset();
  return done(call, 0);
}

constexpr vm::NativeEntry part_file_entries[] = {
    {"parts.review", review_save},        {"parts.leave", leave_saved_rows}, {"parts.isSorted", is_sorted_in_depots},
    {"parts.encode", encode_sorted_rows}, {"parts.plan", plan_saved_parts},  {"parts.write", write_in_depots},
    {"parts.fetch", fetch_saved_rows},    {"parts.close", close_saver}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable part_file_natives;
const NativeTable part_file_natives = dataflow::part_file_entries;
}  // namespace m31::vm
