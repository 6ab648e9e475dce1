#include "kernel/dataflow/sums/count_merger.h"

#include <algorithm>

namespace m31::dataflow {
namespace {

constexpr std::size_t waiting_bytes_max = std::size_t{128} << 20;

}  // namespace

bool CountMerger::offer(std::string& counts) {
  if (waiting_bytes_ + counts.size() > std::min(waiting_bytes_max, scratch->memory_bytes() / 2)) return false;
  counts.append(words::FreqTable::padding, 0);
  const std::lock_guard lock(mutex);
  waiting_bytes_ += counts.size();
  // Jobs that began at the same table would wait for each other all the way.
  submit([this, counts = std::exchange(counts, {}), first = 7 * part_count_++] {
    add({counts.data(), counts.size() - words::FreqTable::padding}, first);
    waiting_bytes_ -= counts.size();
  });
  return true;
}

void CountMerger::add(std::string_view counts, std::size_t first_partition) {
  const auto shares = words::FreqTable::divide_counts(counts);
  for (std::size_t i = 0; i < table_count && !is_abandoned(); ++i) {
    const std::size_t index = (first_partition + i) % table_count;
    words::FreqTable& table = partitions_[index].table;
    const std::lock_guard lock(partitions_[index].mutex);
    const std::size_t bytes_before = table.bytes();
    table.add_share(shares[index]);
    table_bytes_ += table.bytes() - bytes_before;
  }
}

vm::NativeStatus CountMerger::await_jobs(vm::NativeCall& call) {
  const std::lock_guard lock(mutex);
  if (has_failed()) return raise(call);
  return job_count() > 0 ? wait(call) : vm::NativeStatus::done;
}

void CountMerger::free_table(std::size_t index) { table_bytes_ -= std::exchange(partitions_[index].table, {}).bytes(); }

}  // namespace m31::dataflow
