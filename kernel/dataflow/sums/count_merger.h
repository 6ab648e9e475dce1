// CountMerger: adds up the word counts of many mappers on the threads of a Scratch, so that the owner of a flow only
// merges each word once. The words are divided among tables by their hashes, and each job visits those tables in turn.
#pragma once

#include <array>

#include "kernel/dataflow/sorting/scratch_jobs.h"
#include "kernel/words/streams/freq_table.h"

namespace m31::dataflow {

class CountMerger final : public ScratchJobs {
 public:
  explicit CountMerger(std::shared_ptr<vm::Scratch> lent) : ScratchJobs(std::move(lent), "freq") {}

  // Takes the bytes of a part (counted_texts.h), which must be well formed. Returns false if too many are waiting.
  bool offer(std::string& counts);
  std::size_t bytes() const { return table_bytes_ + waiting_bytes_; }
  vm::NativeStatus await_jobs(vm::NativeCall& call);

  // ---- REQUIRES: await_jobs has returned `done`.
  static constexpr std::size_t table_count = words::FreqTable::share_count;
  const words::FreqTable& table(std::size_t index) const { return partitions_[index].table; }
  void free_table(std::size_t index);

 private:
  struct Partition {
    std::mutex mutex;
    words::FreqTable table;
  };
  void add(std::string_view counts, std::size_t first_partition);

  std::array<Partition, table_count> partitions_;
  std::size_t part_count_ = 0;
  std::atomic<std::size_t> table_bytes_{0}, waiting_bytes_{0};
};

}  // namespace m31::dataflow
