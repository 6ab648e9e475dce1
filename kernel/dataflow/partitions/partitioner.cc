#include "kernel/dataflow/partitions/partitioner.h"

#include <utility>
#include "kernel/data/codec.h"
#include "kernel/dataflow/keyed/join_batches.h"
#include "kernel/dataflow/keyed/key_table.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

constexpr std::uint64_t moved_weight_min = 512;  // Moving a smaller table frees nothing.

}  // namespace

Partitioner::Partitioner(std::shared_ptr<vm::Scratch> scratch, std::string_view function, const vm::Fibril& fibril)
    : scratch_(std::move(scratch)),
      function_(function),
      sizes_(scratch_ ? scratch_->sizes() : vm::TableSizes()),
      first_heap_bytes_(vm::used_bytes(fibril)) {}

Partitioner::Partitioner(std::string_view function, std::size_t first_heap_bytes)
    : function_(function), first_heap_bytes_(first_heap_bytes), stays_savable_(true), is_decoded_(true) {}

std::optional<std::string> Partitioner::encode() const {
  if (!is_savable()) return std::nullopt;
  return codec::encode(std::uint64_t{first_heap_bytes_}) + function_;
}

words::Counted<vm::HostObject> Partitioner::decode(std::string_view bytes) {
  std::uint64_t first_heap_bytes = 0;
  return words::Counted<vm::HostObject>(codec::read(bytes, first_heap_bytes) ? new Partitioner(bytes, first_heap_bytes)
                                                                             : nullptr);
}

void Partitioner::resume_in(vm::Fibril& fibril) {
  if (!std::exchange(is_decoded_, false)) return;
  scratch_ = fibril.host->last_resort_scratch(fibril);
  is_stuck_ = !scratch_;
}

void Partitioner::close() {
  reduction_.reset();
  if (set_) set_->abandon();
  if (scratch_) scratch_->charge_memory(0);
  early_parts_.drop();
  shuffle_.reset();
  set_.reset();
  scratch_.reset();
}

bool Partitioner::is_memory_short(const vm::Fibril& fibril, std::uint64_t weight, bool is_reluctant) {
  const std::size_t grown = vm::used_bytes(fibril) - std::min(vm::used_bytes(fibril), first_heap_bytes_);
  if (is_in_mapper() || weight < moved_weight_min || grown < vm::spilled_bytes_min) return false;
  if (!is_reluctant) return grown > scratch_->memory_bytes() / 4;
  if (weight < checked_weight_ + checked_weight_ / 16) return false;
  checked_weight_ = weight;
  return scratch_->is_needed_for(grown);
}

bool Partitioner::is_full(vm::Fibril& fibril, FlowRun* flow, const TableLimits::Size& size, bool is_reluctant) {
  if (is_savable() && !is_memory_short(fibril, size.weight(), true)) return false;
  const bool is_large = limits_.is_too_large(size) || (is_in_mapper() && TableLimits::fails_trial_in_split(size)) ||
                        (flow && (TableLimits::will_outgrow(size, flow->projected(size.values)) ||
                                  TableLimits::keys_will_outgrow(size, flow->projected(size.rows))));
  const bool is_due = is_savable() || size.weight() >= sizes_.keys_max ||
                      (limits_.keeps_tables_small(size.rows)
                           ? is_large
                           : (is_large && !is_reluctant) || is_memory_short(fibril, size.weight(), is_reluctant));
  const bool is_early = flow && !set_ &&
                        (TableLimits::suggests_exchange(size, flow->projected(size.rows)) ||
                         flow->expected_keys_in_results(size.weight()) >= sizes_.exchanged_keys_min);
  if (flow && (is_due || is_early) && !is_reluctant && early_parts_.expect(*flow, fibril, *scratch_))
    flow->offer_exchange(std::bind_front(&Partitioner::begin_exchange, std::shared_ptr(words::retained(*this))));
  else if (!is_due)
    return false;
  limits_.was_emptied(size);
  checked_weight_ = 0;
  return true;
}

// Building the index takes `bytes` more, and as much has to be left for the rest of the flow.
bool Partitioner::is_too_large_for_join(std::size_t rows, std::size_t bytes) {
  return (rows >= sizes_.keys_max && !is_savable()) ||
         (scratch_ && bytes > vm::spilled_bytes_min && bytes > scratch_->free_bytes() / 2);
}

bool Partitioner::write_records(NativeCall& call) {
  const RecordColumns columns(call.heap, {call.types[2], call.args[2]});
  const std::size_t bytes_max = writer_.size() + flat_bytes_max_of(call.fibril);
  const auto write = [&](std::uint64_t hash, Slot key, std::size_t at) {
    const std::size_t before = writer_.size();
    const bool is_flat = writer_.add(hash, {call.types[1]->args[0], key}, columns, at, bytes_max);
    vm::note_cancellable_work(4 * (writer_.size() - before));
    return is_flat;
  };
  if (call.types[1]->kind == types::TypeKind::list) {
    for (std::size_t i = 0; i < vm::list_count(call.args[1]); ++i) {
      // Keys with gaps need not meet, and are often the majority.
      const Slot key = vm::list_at(call.args[1], i);
      if (!write(is_gap_key(key) ? vm::hash_scalar(++gap_count_) : hash_of_join_key(key), key, i)) return false;
    }
    return true;
  }
  KeyTable keys(call.heap, call.args[1], call.types[1]);
  for (std::size_t i = 0, entry = 0; i < keys.count(); ++i, entry = keys.entry_after(entry))
    if (!write(keys.hash_at(entry), keys.key_at(entry), i)) return false;
  return true;
}

PartitionSet& Partitioner::set(vm::Fibril& fibril) {
  if (set_) return *set_;
  if (words::RunReport* const report = words::RunReport::of(fibril)) report->add(scratch_);
  return *(set_ = std::make_shared<PartitionSet>(scratch_, function_));
}

NativeStatus Partitioner::put(NativeCall& call) {
  if (is_in_mapper())
    return write_records(call) ? done(call, 1)
                               : call.raise(ErrorKind::limit_exceeded, "only the owner can group this split");
  if (const NativeStatus status = add_part(call, {}); status != NativeStatus::done) return status;
  writer_.clear();
  is_stuck_ = is_stuck_ || !write_records(call);
  if (is_stuck_) writer_ = RecordWriter();
  keep(words::adopted_text(writer_.take_part()));
  return done(call, !is_stuck_);
}

NativeStatus Partitioner::add_part(NativeCall& call, const data::Text& part) {
  if (!call.fibril.host->last_resort_scratch(call.fibril))
    return call.raise(ErrorKind::denied, function_ + ": this code may no longer use a scratch file");
  const NativeStatus status = shuffle_ ? shuffle_->make_room(call) : set(call.fibril).make_room(call);
  if (status != NativeStatus::done) return status;
  return keep(part) ? done(call, 0)
                    : call.raise(ErrorKind::io_error, "an agent returned groups that cannot be decoded");
}

bool Partitioner::keep(const data::Text& part) {
  if (shuffle_) return shuffle_->add(part.view()), true;
  early_parts_.add(part);
  return set_->add(part);
}

// Another trial of a large table would bring its keys to the owner again.
bool Partitioner::begin_exchange(FlowRun& flow, vm::Fibril& fibril) {
  if (!is_stuck_) shuffle_ = early_parts_.shuffle(flow, {{}, function_, scratch_});
  if (!shuffle_) return true;
  set(fibril).abandon();
  set_ = std::make_shared<PartitionSet>(scratch_, function_);
  limits_.keep_tables_small();
  return true;
}

Reduction& Partitioner::reduction(vm::Fibril& fibril) {
  early_parts_.drop();
  set(fibril);
  if (shuffle_ && shuffle_->take_change()) {
    reduction_.reset();
    set_ = std::make_shared<PartitionSet>(scratch_, function_);
  }
  if (!reduction_) reduction_ = std::make_unique<Reduction>(set_, shuffle_);
  return *reduction_;
}

}  // namespace m31::dataflow
