// Partitioner: the `_Partitioner` of share/m31/partitions.m31. It watches the table of one grouping or join, turns its
// entries into records, and finally has the partitions reduced. In a mapper it only makes records, for the owner.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "kernel/words/partitions/reducer_pool.h"
#include "kernel/words/partitions/table_limits.h"

namespace m31::words {

class Partitioner final : public NativeObject {
 public:
  // `scratch` is null in a mapper. Errors begin with `function`.
  Partitioner(std::shared_ptr<vm::Scratch> scratch, std::string_view function, const vm::Fibril& fibril);
  ~Partitioner() override { close(); }
  void close();  // Frees the memory and the file.

  // ---- watching the table
  // With `is_reluctant`, a table is only moved if memory is short. If this returns true, it has to be moved next.
  bool is_full(const vm::Fibril& fibril, const TableLimits::Size& size, bool is_reluctant);
  bool is_too_large_for_join(std::size_t rows, std::size_t bytes);
  bool keeps_tables_small(std::uint64_t rows) const { return !is_stuck_ && limits_.keeps_tables_small(rows); }
  std::uint64_t rows_between_reviews() const { return forced_keys_ > 0 ? 1 : 512; }
  bool is_in_mapper() const { return !scratch_; }
  bool is_stuck() const { return is_stuck_; }  // A value could not leave the heap, so nothing more is moved.

  // ---- making records
  // Makes a record for each key of a key table or of a List[Any], with its entries in the columns. These are arguments
  // 1 and 2. The result is false if one of them cannot leave the heap, and then none has.
  NativeStatus put(NativeCall& call);
  std::string take_part() { return writer_.take_part(); }
  NativeStatus add_part(NativeCall& call, const data::Text& part);

  // ---- reducing. The results are lists of at most one `_Partition`.
  // It waits for the reducers, and then returns the next partition that is left to the owner.
  NativeStatus next_leftover(NativeCall& call, StreamSorter& sorter, vm::Held function);
  NativeStatus all_as_one(NativeCall& call, StreamSorter& sorter);
  const Findings& findings() const { return *findings_; }

 private:
  bool is_memory_short(const vm::Fibril& fibril, std::uint64_t weight, bool is_reluctant);
  bool write_records(NativeCall& call);
  PartitionSet& set(vm::Fibril& fibril);
  NativeStatus owners_task(NativeCall& call, StreamSorter& sorter, std::span<const Partition* const> partitions,
                           const PartitionTask::Progress& before);

  std::shared_ptr<vm::Scratch> scratch_;
  const std::string function_;
  const std::size_t forced_keys_, first_heap_bytes_;
  TableLimits limits_;
  RecordWriter writer_;
  std::uint64_t checked_weight_ = 0;
  bool is_stuck_ = false;
  std::shared_ptr<PartitionSet> set_;
  std::shared_ptr<Findings> findings_;
  std::shared_ptr<ReducerPool> reducers_;
};

}  // namespace m31::words
