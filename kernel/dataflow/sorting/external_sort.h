// ExternalSort: a stable sort of records in bounded memory. Jobs on the host's threads sort each few megabytes into a
// run while more are added. Runs stay in memory up to half of what the host allows, and the others go to its scratch
// file. Another job merges them a few blocks ahead of the reader.
//
// It is used by one fibril, and never waits itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kernel/dataflow/sorting/sorted_run.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

class RecordSort {
 public:
  virtual ~RecordSort() = default;
  virtual std::size_t wanted_block_bytes() const = 0;
  virtual vm::NativeStatus make_room(vm::NativeCall& call) = 0;  // This has to be done before each `add`.
  virtual void add(data::Text block, std::size_t count) = 0;
  // Returns the next sorted records, or none at the end. Nothing can be added after the first call.
  virtual vm::NativeStatus next(vm::NativeCall& call, std::string& block) = 0;
};

class ExternalSort final : public RecordSort {
 public:
  // `is_numbered` is as for sort_into.
  ExternalSort(std::shared_ptr<vm::Scratch> scratch, SortOrder order, bool is_numbered);
  ~ExternalSort() override;
  ExternalSort(const ExternalSort&) = delete;

  std::size_t wanted_block_bytes() const override { return run_bytes_ / 8; }
  vm::NativeStatus make_room(vm::NativeCall& call) override;
  void add(data::Text block, std::size_t count) override;
  vm::NativeStatus next(vm::NativeCall& call, std::string& block) override;

 private:
  struct Work;
  std::size_t open_weight() const { return open_bytes_ + open_count_ * sort_bytes_per_record; }
  void start_run();
  void end_input();

  const std::shared_ptr<Work> work_;
  unsigned jobs_max_;
  std::size_t run_bytes_;
  std::vector<data::Text> open_blocks_;
  std::size_t open_bytes_ = 0, open_count_ = 0, held_bytes_ = 0;
  std::uint32_t earlier_blocks_ = 0;
  std::uint64_t added_bytes_ = 0, given_bytes_ = 0;
  bool has_input_ended_ = false;
};

}  // namespace m31::dataflow
