// VectorRun: runs a VectorPlan over the blocks of a mapper, and holds the outputs of the last block.
#pragma once

#include <array>
#include <bit>
#include <span>
#include <vector>

#include "kernel/base/growing_array.h"
#include "kernel/code/typed/vector_plan.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

class VectorRun {
 public:
  // Typed code passes it as its address.
  static const VectorRun& at(vm::Slot address) { return *std::bit_cast<const VectorRun*>(address); }

  // The arguments of the call are those of the plan, from `first_argument` on. Nothing is allocated in the heap.
  void run(const code::VectorPlan& plan, std::size_t rows, vm::NativeCall& call, std::size_t first_argument);
  std::size_t count(std::size_t output) const { return counts_[output]; }
  std::span<const vm::Slot> words(std::size_t output) const { return {outputs_[output].begin(), counts_[output]}; }
  std::span<const vm::Slot> left_rows() const { return words(counts_.size() - 1); }
  // The first rows of a split fill the caches of its loop, so the rest of their block gets a run of its own.
  bool has_more_rows() const { return next_row_ > 0; }
  void begin_split() {
    is_first_run_ = true;
    next_row_ = paused_blocks_ = 0;
  }

  // The steps work on so many rows at a time, which keeps their results in the cache.
  static constexpr std::size_t part_rows = 512;
  using Bits = std::array<std::uint64_t, part_rows / 64>;

 private:
  struct Result {
    Bits bits;
    const vm::Slot* words;  // These are in `room`, unless they are a column.
    std::array<vm::Slot, part_rows> room;
  };
  void run_step(const code::VectorStep& step, Result& result, vm::Fibril& fibril, const vm::Slot* arguments);
  void write_outputs(const code::VectorPlan& plan);
  void leave_rows(const Bits& rows);

  GrowingArray<Result> results_;
  std::vector<GrowingArray<vm::Slot>> outputs_;  // The rows that are left follow those of the plan.
  std::vector<std::size_t> counts_;
  std::size_t first_row_ = 0, row_count_ = 0;  // These describe the part at hand.
  std::size_t next_row_ = 0, pause_ = 0, paused_blocks_ = 0;
  bool is_first_run_ = true;
};

}  // namespace m31::dataflow
