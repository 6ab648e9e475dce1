// PartitionSet: all partitions of one grouping or join. The owner adds parts in order, and a job numbers their records
// and divides them. At the end, further jobs divide each partition that is too large for a reducer.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/data/text.h"
#include "kernel/dataflow/partitions/partition.h"

namespace m31::dataflow {

class PartitionSet final : public ScratchJobs {
 public:
  // With `is_numbered`, the records come from an exchange, and have their positions already.
  PartitionSet(std::shared_ptr<vm::Scratch> lent, std::string_view function, bool is_numbered = false);

  // ---- for the owner
  vm::NativeStatus make_room(vm::NativeCall& call);  // This has to be done before each `add`.
  bool add(const data::Text& part);                  // Returns false if it is malformed.
  void add_records(data::Text records);              // Their types have come with a part.
  vm::NativeStatus finish(vm::NativeCall& call);

  // ---- on any thread, once `finish` is done
  std::vector<const Partition*> partitions() const;
  std::string_view activity() const { return function() == "joinBy" ? "joining" : "grouping"; }
  const BlockStore& store() const { return store_; }
  const FlatTypes& types() const { return types_; }
  std::size_t memory_bytes() const { return memory_bytes_; }
  bool is_large(const Partition& partition) const { return partition.bytes > 2 * wanted_bytes_; }

 private:
  void start_due_jobs() override;
  std::size_t divided_bytes() const;
  void take_parts_in();
  void divide(Partition& large);
  void keep(std::vector<Partition> made);

  const bool is_numbered_;
  const std::size_t memory_bytes_;
  const unsigned jobs_max_;
  const std::size_t wanted_bytes_;
  BlockStore store_;
  FlatTypes types_;
  Divider first_divider_;  // It and the next belong to the one job that runs at a time.
  std::uint64_t record_count_ = 0;

  // The mutex guards the rest.
  std::deque<data::Text> waiting_parts_;
  std::size_t waiting_bytes_ = 0;
  bool has_input_ended_ = false, is_taken_in_ = false;
  std::vector<Partition> to_divide_, finished_;
};

}  // namespace m31::dataflow
