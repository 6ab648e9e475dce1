// The native functions that sort a stream of any size (share/m31/external_sorts.m31). A sorter is passed as a list of
// one handle.
#include "kernel/dataflow/sorting/stream_sorter.h"
#include "kernel/dataflow/splits/file_ranges.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {
namespace {

StreamSorter& sorter_in(Slot list) { return *words::native_object<StreamSorter>(vm::list_at(list, 0)); }

NativeStatus may_spill(NativeCall& call) {
  words::before_flow(call);
  return done(call, call.fibril.host && call.fibril.host->scratch(call.fibril));
}

std::shared_ptr<vm::Scratch> last_resort_of(NativeCall& call) {
  return call.fibril.host ? call.fibril.host->last_resort_scratch(call.fibril) : nullptr;
}

NativeStatus may_ever_spill(NativeCall& call) { return done(call, last_resort_of(call) != nullptr); }

NativeStatus used_heap_bytes(NativeCall& call) { return done(call, vm::used_bytes(call.fibril)); }

// args: the size of the heap when the sort began.
NativeStatus must_spill(NativeCall& call) {
  const std::size_t used = vm::used_bytes(call.fibril);
  const auto scratch = used > call.args[0] + vm::spilled_bytes_min ? last_resort_of(call) : nullptr;
  return done(call, scratch && scratch->is_needed_for(used - call.args[0]));
}

// args: a stream. Returns whether it is a reader of CSV files whose rows surely fit in memory, or have to.
NativeStatus is_small_table(NativeCall& call) {
  constexpr std::uint64_t heap_bytes_per_byte = 40;
  const auto scratch = last_resort_of(call);
  auto* const table = words::native_object<formats::TableStream>(call.args[0]);
  if (!scratch || !table) return done(call, !scratch);
  const vm::ChunkSource& files = table->texts().source();
  return done(call, files.inputs().count() > 0 && !seems_packed(files.inputs(), 0) &&
                        files.size_bytes() < scratch->memory_bytes() / heap_bytes_per_byte);
}

// args: an empty list of items, an empty list of keys, whether the keys count, and whether the order is descending.
NativeStatus start_sorter(NativeCall& call) {
  ItemRecords records(call.types[0]->args[0], call.args[2] ? call.types[1]->args[0] : nullptr, call.args[3] != 0);
  const bool is_in_mapper = dynamic_cast<Mapper*>(call.fibril.host) != nullptr;
  return done(call, vm::make_handle(call.heap, new StreamSorter(std::move(records), is_in_mapper)));
}

// args: the items that stay in the heap (var), the sorter, an item, and its key.
NativeStatus add_to_sorter(NativeCall& call) {
  return sorter_in(call.args[1]).add(call, call.args[0], call.args[2], call.args[3]);
}

// args: the sorter, a key, and the number of items that will be read.
NativeStatus may_lead_sort(NativeCall& call) {
  return sorter_in(call.args[0]).may_lead(call, call.args[1], call.args[2]);
}

// The list is empty if the items are sorted in the heap.
NativeStatus take_sorter_part(NativeCall& call) {
  std::string part = vm::list_count(call.args[0]) > 0 ? sorter_in(call.args[0]).take_part() : "";
  auto* const mapper = dynamic_cast<Mapper*>(call.fibril.host);
  return words::done_with_bytes(call, mapper ? mapper->leave_parcel(std::move(part)) : std::move(part));
}

// args: the sorter, and what `flow.itself` has returned.
NativeStatus review_sorter(NativeCall& call) {
  if (auto* const run = words::native_object<FlowRun>(call.args[1]))
    sorter_in(call.args[0]).consider_exchange(*run, call.fibril);
  return done(call, 0);
}

// args: a stream. Returns its sorter if it is an unread `_inOrder` whose items are all there, and otherwise the stream.
NativeStatus sorter_of_stream(NativeCall& call) {
  const Slot stream = call.args[0];
  const bool is_sorted = vm::stage_of(stream).library_function == "_inOrder" && vm::unread_function_of(stream) &&
                         vm::list_count(vm::argument_of(stream, 1)) == 0 &&
                         vm::list_count(vm::argument_of(stream, 2)) > 0;
  const Slot found = is_sorted ? vm::list_at(vm::argument_of(stream, 2), 0) : stream;
  return done(call, vm::make_handle(call.heap, words::retained(*vm::as<vm::Handle>(found)->object).release()));
}

// args: what `stream.sorter` has returned.
NativeStatus close_sorter(NativeCall& call) {
  if (auto* const sorter = words::native_object<StreamSorter>(call.args[0])) sorter->clear();
  return done(call, 0);
}

// args: the sorter, and what `sorter.take` has returned in a mapper.
NativeStatus add_sorter_part(NativeCall& call) {
  return sorter_in(call.args[0]).add_part(call, words::counted_text(call.args[1]));
}

// args: the items that have stayed in the heap, and the sorter.
NativeStatus next_sorted(NativeCall& call) { return sorter_in(call.args[1]).next(call, call.args[0]); }

NativeStatus keeps_equals(NativeCall& call) { return done(call, sorter_in(call.args[0]).keeps_equals_together()); }

// args: a key. Returns Bytes that have the opposite order.
NativeStatus descending_key(NativeCall& call) {
  if (!OrderCheck::accepts(call.fibril, call.types[0], {call.args, 1})) return NativeStatus::raised;
  RecordBytes ascending;
  KeyBytes().append({call.types[0], call.args[0]}, ascending, vm::key_order_for(call.types[0], true, true));
  std::string bytes(ascending.view());
  for (char& byte : bytes) byte = static_cast<char>(~byte);
  words::spent(call, bytes.size());
  return done(call, vm::make_string(call.heap, bytes, true));
}

constexpr vm::NativeEntry sorting_entries[] = {
    {"sort.descending", descending_key},     {"sorter.maySpill", may_spill},
    {"sorter.isSmallTable", is_small_table}, {"sorter.review", review_sorter},
    {"stream.sorter", sorter_of_stream},     {"sorter.close", close_sorter},
    {"sorter.start", start_sorter},          {"sorter.add", add_to_sorter, 0b100, 0b1},
    {"sorter.mayLead", may_lead_sort},       {"sorter.take", take_sorter_part},
    {"sorter.part", add_sorter_part},        {"sorter.next", next_sorted},
    {"sorter.keepsEquals", keeps_equals},    {"sorter.mayEverSpill", may_ever_spill},
    {"sorter.heapBytes", used_heap_bytes},   {"sorter.mustSpill", must_spill}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable sorting_natives;
const NativeTable sorting_natives = dataflow::sorting_entries;
}  // namespace m31::vm
