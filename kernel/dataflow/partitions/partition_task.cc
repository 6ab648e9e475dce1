#include "kernel/dataflow/partitions/partition_task.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "kernel/dataflow/partitions/record_columns.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t unpacked_records_at_once = 256;

}  // namespace

struct PartitionTask::Fetcher final : ScratchJobs {
  Fetcher(std::shared_ptr<const PartitionSet> all, std::span<const Partition* const> partitions)
      : ScratchJobs(all->scratch, all->function()), set(std::move(all)), reader(set->store(), partitions) {}

  const std::shared_ptr<const PartitionSet> set;
  PartitionReader reader;
  std::optional<std::string_view> block;
};

PartitionTask::PartitionTask(std::shared_ptr<const PartitionSet> set, std::span<const Partition* const> partitions,
                             std::shared_ptr<Findings> findings)
    : fetcher_(std::make_shared<Fetcher>(std::move(set), partitions)),
      next_block_([this] { return fetcher_->reader.next_block(); }),
      findings_(std::move(findings)),
      types_(fetcher_->set->types()) {
  if (partitions.size() == 1 && fetcher_->set->is_large(*partitions[0]) && partitions[0]->is_mostly_one_key())
    heavy_hash_ = partitions[0]->leading_hash;
}

void PartitionTask::give_to_owner(words::Counted<StreamSorter> sorter, Progress before) {
  owners_sorter_ = std::move(sorter);
  repeated_count_ = before.delivered_count;
  heavy_key_ = std::move(before.heavy_key);
}

// Afterwards `unread_` is only empty at the end.
NativeStatus PartitionTask::fetch(NativeCall& call) {
  if (!unread_.empty()) return NativeStatus::done;
  if (!owners_sorter_) {
    try {
      unread_ = next_block_();
      return NativeStatus::done;
    } catch (const ScratchFailure& failure) {
      return call.raise(ErrorKind::io_error, failure.message);
    }
  }
  Fetcher& fetcher = *fetcher_;
  const std::lock_guard lock(fetcher.mutex);
  if (fetcher.has_failed()) return fetcher.raise(call);
  if (fetcher.job_count() == 0 && !fetcher.block)
    fetcher.submit([&fetcher] { fetcher.block = fetcher.reader.next_block(); });
  if (fetcher.job_count() > 0) return fetcher.wait(call);
  unread_ = std::exchange(fetcher.block, std::nullopt).value_or("");
  return NativeStatus::done;
}

NativeStatus PartitionTask::next_records(NativeCall& call, std::uint64_t end) {
  if (const NativeStatus status = fetch(call); status != NativeStatus::done) return status;
  std::array<std::string_view, unpacked_records_at_once> records;
  const vm::Root made(call.heap, vm::make_record(call.heap, call.result_type, 0));
  const Slot positions = vm::make_list(call.heap, false, records.size());
  std::size_t count = 0;
  KeyedRecord record;
  for (std::string_view rest = unread_; count < records.size() && record.take_from(rest) && record.position < end;
       unread_ = rest) {
    if (record.hash == heavy_hash_ && heavy_key_.empty()) heavy_key_ = record.bytes;
    vm::items_of(positions)[count] = record.position;
    records[count++] = record.bytes;
    words::spent(call, 4 * record.bytes.size());
  }
  vm::as<vm::List>(positions)->count = count;
  vm::field_slot(made.get(), 0) = positions;
  for (const std::uint32_t field : {1, 2}) {
    const Slot columns = RecordColumns::read(call.heap, call.result_type->args[field], types_, {records.data(), count});
    vm::field_slot(made.get(), field) = columns;
  }
  return done(call, made.get());
}

NativeStatus PartitionTask::heavy_key(NativeCall& call) {
  const types::Type* const type = call.result_type->args[0];
  vm::Root keys(call.heap, vm::make_list(call.heap, type->is_ref, 1));
  if (std::string_view bytes = heavy_key_; !bytes.empty())
    vm::list_append(call.heap, keys, read_flat(call.heap, type, types_, bytes));
  return done(call, keys.get());
}

void PartitionTask::reach(std::int64_t stage, vm::Held mark) {
  if (mark.type->kind == types::TypeKind::int_) return reach(stage, mark.value);
  reach(stage, 0);
  key_bytes_.append(mark, mark_);
}

StagePlace PartitionTask::place() const {
  RecordBytes bytes = mark_;
  bytes.add(std::byteswap(position_));
  StagePlace place{static_cast<std::uint64_t>(std::abs(stage_)), std::string(bytes.view())};
  if (stage_ < 0)
    for (char& byte : place.mark) byte = static_cast<char>(~byte);
  return place;
}

NativeStatus PartitionTask::deliver(NativeCall& call, vm::Held items, vm::Held marks) {
  if (owners_sorter_)
    if (const NativeStatus status = findings_->pass_items_to(*owners_sorter_, call); status != NativeStatus::done)
      return status;
  if (items.type->args[0]->kind == types::TypeKind::any) findings_->add_columns(vm::row_type_of_empty(items.value));
  const std::size_t first = std::min<std::size_t>(repeated_count_, vm::list_count(items.value));
  const std::size_t count = vm::list_count(items.value) - first, bytes_max = flat_bytes_max_of(call.fibril);
  ItemRecords records(items.type->args[0], marks.type->args[0], false, CellOrder::Of::plain_values);
  std::string block;
  for (std::size_t i = first; i < vm::list_count(marks.value); ++i) {
    const std::size_t before = block.size();
    if (before > bytes_max ||
        !records.append(vm::list_at(items.value, i), vm::list_at(marks.value, i), 0, block, bytes_max)) {
      findings_->ask_for_one_table();
      return done(call, 0);
    }
    vm::note_cancellable_work(4 * (block.size() - before));
  }
  findings_->add_items(block.empty() ? "" : records.part_of(block, count), count);
  repeated_count_ -= first;
  delivered_count_ += count;
  return done(call, 0);
}

}  // namespace m31::dataflow
