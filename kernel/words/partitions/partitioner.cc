#include "kernel/words/partitions/partitioner.h"

#include "kernel/vm/layout.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/run_report.h"

namespace m31::words {
namespace {

// Moving a smaller table frees nothing, and it takes time to find out how much memory there is.
constexpr std::uint64_t moved_weight_min = 512;
constexpr std::size_t moved_bytes_min = std::size_t{256} << 10;

}  // namespace

Partitioner::Partitioner(std::shared_ptr<vm::Scratch> scratch, std::string_view function, const vm::Fibril& fibril)
    : scratch_(std::move(scratch)),
      function_(function),
      forced_keys_(scratch_ ? scratch_->forced_table_keys() : 0),
      first_heap_bytes_(vm::used_bytes(fibril)) {}

void Partitioner::close() {
  if (reducers_) reducers_->close();
  if (set_) set_->abandon();
  if (scratch_) scratch_->charge_memory(0);
  reducers_.reset();
  set_.reset();
  scratch_.reset();
}

bool Partitioner::is_full(const vm::Fibril& fibril, const TableLimits::Size& size, bool is_reluctant) {
  if (is_in_mapper()) return size.weight() >= TableLimits::small_weight;
  const auto is_memory_short = [&] {
    const std::size_t grown = vm::used_bytes(fibril) - std::min(vm::used_bytes(fibril), first_heap_bytes_);
    return size.weight() >= moved_weight_min && grown > moved_bytes_min && grown > scratch_->memory_bytes() / 3;
  };
  const bool is_due = forced_keys_ > 0 ? size.weight() >= forced_keys_
                      : limits_.keeps_tables_small(size.rows)
                          ? limits_.is_too_large(size)
                          : (!is_reluctant && limits_.is_too_large(size)) || is_memory_short();
  if (is_due) limits_.was_emptied(size);
  return is_due;
}

// Building the index takes `bytes` more, and as much has to be left for the rest of the flow.
bool Partitioner::is_too_large_for_join(std::size_t rows, std::size_t bytes) {
  return forced_keys_ > 0 ? rows >= forced_keys_ : bytes > moved_bytes_min && bytes > scratch_->free_bytes() / 2;
}

void Partitioner::put(const vm::Fibril& fibril, std::uint64_t hash, vm::Held key, vm::Held value) {
  if (bytes_max_ == 0) bytes_max_ = writer_.size() + flat_bytes_max_of(fibril);
  is_stuck_ = is_stuck_ || !writer_.add(hash, key, value, bytes_max_);
}

void Partitioner::put_group(NativeCall& call, KeyTable& keys, const types::Type* key_type, const types::Type* type,
                            const Slot& value) {
  const std::size_t entry = std::exchange(next_entry_, keys.entry_after(next_entry_)), before = writer_.size();
  const Slot key = keys.key_at(entry);
  put(call.fibril, keys.hash_at(entry), {key_type, key}, {type, value});
  spent(call, 4 * (writer_.size() - before));
}

PartitionSet& Partitioner::set(vm::Fibril& fibril) {
  if (set_) return *set_;
  if (RunReport* const report = RunReport::of(fibril)) report->add(scratch_);
  findings_ = std::make_shared<Findings>();
  return *(set_ = std::make_shared<PartitionSet>(scratch_, function_));
}

NativeStatus Partitioner::commit(NativeCall& call) {
  next_entry_ = bytes_max_ = 0;
  if (is_in_mapper())
    return is_stuck_ ? call.raise(ErrorKind::limit_exceeded, "only the owner can group this split") : done(call, 1);
  if (is_stuck_) {
    writer_ = RecordWriter();
    return done(call, 0);
  }
  if (const NativeStatus status = add_part(call, {}); status != NativeStatus::done) return status;
  set_->add(adopted_text(writer_.take_part()));
  return done(call, 1);
}

NativeStatus Partitioner::add_part(NativeCall& call, const data::Text& part) {
  if (!call.fibril.host->scratch(call.fibril))
    return call.raise(ErrorKind::denied, function_ + ": this code may no longer use a scratch file");
  if (const NativeStatus status = set(call.fibril).make_room(call); status != NativeStatus::done) return status;
  return set_->add(part) ? done(call, 0)
                         : call.raise(ErrorKind::io_error, "an agent returned groups that cannot be decoded");
}

NativeStatus Partitioner::owners_task(NativeCall& call, StreamSorter& sorter,
                                      std::span<const Partition* const> partitions, std::uint64_t delivered_count) {
  vm::Root tasks(call.heap, vm::make_list(call.heap, true, 1));
  Counted<PartitionTask> task(new PartitionTask(set_, partitions, findings_));
  task->give_to_owner(retained(sorter), delivered_count);
  vm::list_append(call.heap, tasks, vm::make_handle(call.heap, task.release()));
  return done(call, tasks.get());
}

NativeStatus Partitioner::next_leftover(NativeCall& call, StreamSorter& sorter, vm::Held function) {
  if (const NativeStatus status = set(call.fibril).finish(call); status != NativeStatus::done) return status;
  if (!reducers_) reducers_ = std::make_shared<ReducerPool>(set_, findings_);
  const NativeStatus status = reducers_->run(call, function, sorter, function_ == "joinBy" ? "joining" : "grouping");
  if (status != NativeStatus::done) return status;
  auto& leftovers = reducers_->leftovers();
  if (!findings_->needs_one_table())
    findings_->report_warnings(call.fibril, leftovers.empty() ? StagePlace{UINT64_MAX} : leftovers.begin()->first);
  if (findings_->needs_one_table() || leftovers.empty()) return done(call, vm::make_list(call.heap, true, 0));
  const ReducerPool::Leftover next = leftovers.extract(leftovers.begin()).mapped();
  return owners_task(call, sorter, {&next.partition, 1}, next.delivered_count);
}

NativeStatus Partitioner::all_as_one(NativeCall& call, StreamSorter& sorter) {
  const NativeStatus status = set(call.fibril).finish(call);
  return status == NativeStatus::done ? owners_task(call, sorter, set_->partitions(), 0) : status;
}

}  // namespace m31::words
