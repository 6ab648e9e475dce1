// SortedRun: records in their order, in blocks that lie in memory or in the scratch file. Each block is read once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>

#include "kernel/data/text.h"
#include "kernel/dataflow/sorting/scratch_jobs.h"
#include "kernel/dataflow/sorting/sort_record.h"

namespace m31::dataflow {

class SortedRun {
 public:
  // Without `scratch`, its blocks stay in memory.
  explicit SortedRun(vm::ScratchFile* scratch = nullptr, std::size_t block_bytes = 0)
      : scratch_(scratch), block_bytes_(block_bytes) {}
  // This one is only read, and takes its blocks from elsewhere.
  explicit SortedRun(std::function<std::string()> next_block) : next_block_(std::move(next_block)) {}

  void add(const SortRecord& record);
  void add_block(std::string records);
  void end() { add_block(std::exchange(open_block_, {})); }

  std::size_t largest_block_bytes() const { return largest_block_bytes_; }
  std::string take_block();  // It is empty at the end.

 private:
  struct Block {
    std::string records;  // It is empty if they are in the file.
    std::uint64_t offset = 0, size = 0;
  };

  vm::ScratchFile* scratch_ = nullptr;
  std::function<std::string()> next_block_;
  std::size_t block_bytes_ = 0, largest_block_bytes_ = 0;
  std::string open_block_;
  std::deque<Block> blocks_;
};

// Sorting takes so many bytes for each record, beside the record itself.
inline constexpr std::size_t sort_bytes_per_record = 32;
// A position is a number that grows with the order in which the records were added.
inline constexpr std::size_t position_bytes = 8;

struct UnsortedRecords {
  std::span<const data::Text> blocks;
  std::size_t count = 0;
  std::uint32_t first_block = 0;  // So many blocks came before these.
};
// With `is_numbered`, each value gets the record's position at its end, as a big-endian number.
void sort_into(SortedRun& run, const UnsortedRecords& records, SortOrder order, bool is_numbered);

}  // namespace m31::dataflow
