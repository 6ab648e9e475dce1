// RunMerge: merges sorted runs into one sequence of blocks. It holds a block of each run that it reads, so if there are
// more runs than its memory allows, it first merges groups of them into longer runs.
//
// One job at a time uses it. Its functions throw ScratchFailure.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/dataflow/sorting/sorted_run.h"

namespace m31::dataflow {

class RunMerge {
 public:
  struct Sizes {
    std::size_t block_bytes, memory_bytes;
  };
  // The runs are in the order in which their records were added.
  RunMerge(std::vector<SortedRun> runs, SortOrder order, vm::ScratchFile& scratch, Sizes sizes);
  ~RunMerge();

  // Does the work for one block. Returns nothing if that has gone into a longer run, and an empty string at the end.
  std::optional<std::string> step();

 private:
  class Tournament;
  void begin_group();

  std::vector<SortedRun> runs_, longer_runs_;
  const SortOrder order_;
  vm::ScratchFile& scratch_;
  const std::size_t block_bytes_;
  std::size_t runs_at_once_ = 2, next_run_ = 0;
  std::unique_ptr<Tournament> group_;
  bool is_last_pass_ = false;
};

}  // namespace m31::dataflow
