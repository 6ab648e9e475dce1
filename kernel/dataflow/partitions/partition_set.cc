#include "kernel/dataflow/partitions/partition_set.h"

#include <algorithm>
#include <bit>

#include "kernel/base/ensure.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t partition_block_bytes_min = 64, partition_block_bytes_max = std::size_t{64} << 10;
// In a reducer's heap, records take ten to twenty times their size.
constexpr std::size_t partition_bytes_max = std::size_t{384} << 10;
constexpr std::size_t waiting_part_bytes_max = std::size_t{32} << 20;

}  // namespace

// A quarter of the memory is for blocks, and an eighth each for open blocks and waiting parts. The rest is for the
// owner's table, and later for the reducers.
PartitionSet::PartitionSet(std::shared_ptr<vm::Scratch> lent, std::string_view function, bool is_numbered)
    : ScratchJobs(std::move(lent), function),
      is_numbered_(is_numbered),
      memory_bytes_(scratch->memory_bytes()),
      jobs_max_(std::clamp(scratch->thread_count(), 1U, 1U << (Divider::first_bits - Divider::later_bits_max))),
      wanted_bytes_(std::clamp(memory_bytes_ / 256, partition_block_bytes_min, partition_bytes_max)),
      store_(scratch, memory_bytes_ / 4,
             std::clamp(std::bit_floor(memory_bytes_ / 8 >> Divider::first_bits), partition_block_bytes_min,
                        partition_block_bytes_max)),
      first_divider_(store_, {}, Divider::first_bits) {}

vm::NativeStatus PartitionSet::make_room(vm::NativeCall& call) {
  const std::lock_guard lock(mutex);
  if (has_failed()) return raise(call);
  scratch->charge_memory(store_.held_bytes() + waiting_bytes_ + (store_.wanted_block_bytes() << Divider::first_bits));
  start_due_jobs();
  return waiting_bytes_ > std::min(memory_bytes_ / 8, waiting_part_bytes_max) ? wait(call) : vm::NativeStatus::done;
}

bool PartitionSet::add(const data::Text& part) {
  if (part.view().empty()) return true;
  const std::optional<std::string_view> records = records_of_part(part.view(), types_);
  if (!records) return false;
  part.buffer()->retain();
  add_records({part.buffer(), *records});
  return true;
}

void PartitionSet::add_records(data::Text records) {
  const std::lock_guard lock(mutex);
  ENSURE(!is_taken_in_);
  waiting_bytes_ += records.view().size();
  waiting_parts_.push_back(std::move(records));
  if (!has_failed()) start_due_jobs();
}

vm::NativeStatus PartitionSet::finish(vm::NativeCall& call) {
  const std::lock_guard lock(mutex);
  if (has_failed()) return raise(call);
  has_input_ended_ = true;
  start_due_jobs();
  if (job_count() == 0) return vm::NativeStatus::done;
  scratch->show_progress(call.fibril, activity(), 0, store_.held_bytes() + scratch->written_bytes() + 1);
  return wait(call);
}

std::vector<const Partition*> PartitionSet::partitions() const {
  ENSURE(is_taken_in_ && waiting_bytes_ == 0 && to_divide_.empty());
  std::vector<const Partition*> all;
  all.reserve(finished_.size());
  for (const Partition& each : finished_) all.push_back(&each);
  return all;
}

void PartitionSet::start_due_jobs() {
  if (job_count() == 0 && !is_taken_in_ && (has_input_ended_ || !waiting_parts_.empty()))
    submit([this] { take_parts_in(); });
  for (; !to_divide_.empty() && job_count() < jobs_max_; to_divide_.pop_back())
    submit([this, large = std::make_shared<Partition>(std::move(to_divide_.back()))] { divide(*large); });
}

// Smaller partitions are reduced more quickly, but on disk that is not worth writing them again.
std::size_t PartitionSet::divided_bytes() const {
  return scratch->written_bytes() > 0 ? wanted_bytes_ : wanted_bytes_ / 4;
}

void PartitionSet::take_parts_in() {
  std::unique_lock lock(mutex);
  for (std::size_t left = waiting_parts_.size(); left > 0; --left) {
    const data::Text part = std::move(waiting_parts_.front());
    waiting_parts_.pop_front();
    waiting_bytes_ -= part.view().size();
    unlock_and_wake(lock);
    KeyedRecord record;
    for (std::string_view rest = part.view(); !rest.empty(); first_divider_.add(record)) {
      if (!record.take_from(rest)) throw ScratchFailure{"an agent returned groups that cannot be decoded"};
      if (!is_numbered_) record.position = record_count_++;
    }
    lock.lock();
  }
  if (!has_input_ended_ || !waiting_parts_.empty()) return;
  is_taken_in_ = true;
  lock.unlock();
  keep(first_divider_.finish());
}

void PartitionSet::divide(Partition& large) {
  Divider divider(store_, large.prefix, large.bits_to_divide(divided_bytes()));
  for (BlockStore::Block& block : large.blocks) {
    if (is_abandoned()) return;
    divider.take(std::move(block));
  }
  std::vector<Partition> parts = divider.finish();
  for (const Partition& each : parts) large.bytes -= each.bytes;
  ENSURE(large.bytes == 0, large.bytes);
  keep(std::move(parts));
}

void PartitionSet::keep(std::vector<Partition> made) {
  const std::lock_guard lock(mutex);
  for (Partition& each : made)
    (each.bits_to_divide(divided_bytes()) > 0 ? to_divide_ : finished_).push_back(std::move(each));
}

}  // namespace m31::dataflow
