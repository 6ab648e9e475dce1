// Partitioner: the `_Partitioner` of share/m31/partitions.m31. It watches the table of one grouping or join, turns its
// entries into records, and finally has the partitions reduced. In a mapper it only makes records, for the owner.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kernel/dataflow/exchange/early_parts.h"
#include "kernel/dataflow/partitions/reduction.h"
#include "kernel/dataflow/partitions/table_limits.h"

namespace m31::dataflow {

class Partitioner final : public words::NativeObject {
 public:
  // `scratch` is null in a mapper. Errors begin with `function`.
  Partitioner(std::shared_ptr<vm::Scratch> scratch, std::string_view function, const vm::Fibril& fibril);
  ~Partitioner() override { close(); }
  void close();  // Frees the memory and the file.

  // ---- for checkpoints, which can save it for as long as it has moved nothing
  void stay_savable() { stays_savable_ = true; }  // It then only moves a table if memory is short.
  std::optional<std::string> encode() const;
  static words::Counted<vm::HostObject> decode(std::string_view bytes);
  void resume_in(vm::Fibril& fibril);  // One that was decoded needs this before any other call.

  // ---- watching the table
  // With `is_reluctant`, a table is only moved if memory is short. If this returns true, it has to be moved next.
  // `flow` is null unless the table belongs to the owner of one.
  bool is_full(vm::Fibril& fibril, FlowRun* flow, const TableLimits::Size& size, bool is_reluctant);
  void keep_tables_small() { limits_.keep_tables_small(); }
  bool is_too_large_for_join(std::size_t rows, std::size_t bytes);
  bool keeps_tables_small(std::uint64_t rows) const { return !is_stuck_ && limits_.keeps_tables_small(rows); }
  std::uint64_t rows_between_reviews() const { return sizes_.rows_between_reviews; }
  bool is_in_mapper() const { return !scratch_; }
  bool is_stuck() const { return is_stuck_; }  // A value could not leave the heap, so nothing more is moved.

  // ---- making records
  // Makes a record for each key of a key table or of a List[Any], with its entries in the columns. These are arguments
  // 1 and 2. The result is false if one of them cannot leave the heap, and then none has.
  NativeStatus put(NativeCall& call);
  std::string take_part() { return writer_.take_part(); }
  NativeStatus add_part(NativeCall& call, const data::Text& part);

  // ---- reducing. Nothing can be added any more.
  Reduction& reduction(vm::Fibril& fibril);
  const Findings& findings() const { return reduction_->findings(); }

 private:
  Partitioner(std::string_view function, std::size_t first_heap_bytes);
  bool is_savable() const { return stays_savable_ && !set_; }
  bool is_memory_short(const vm::Fibril& fibril, std::uint64_t weight, bool is_reluctant);
  bool write_records(NativeCall& call);
  PartitionSet& set(vm::Fibril& fibril);
  bool begin_exchange(FlowRun& flow, vm::Fibril& fibril);
  bool keep(const data::Text& part);

  std::shared_ptr<vm::Scratch> scratch_;
  const std::string function_;
  const vm::TableSizes sizes_;
  const std::size_t first_heap_bytes_;
  TableLimits limits_;
  RecordWriter writer_;
  std::uint64_t checked_weight_ = 0;
  bool is_stuck_ = false, stays_savable_ = false, is_decoded_ = false;
  std::shared_ptr<PartitionSet> set_;
  EarlyParts early_parts_;
  std::shared_ptr<Shuffle> shuffle_;  // If there is one, it has all records, and `set_` is empty.
  std::unique_ptr<Reduction> reduction_;
  std::uint64_t gap_count_ = 0;
};

}  // namespace m31::dataflow
