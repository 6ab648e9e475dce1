// ReducerProcess: the process in which a depot runs the shell's code. It is confined like a turn process, so the depot,
// which has files and peers, only ever handles bytes. It dies with the thread that has started it.
#pragma once

#include <memory>

#include "kernel/dataflow/exchange/depot_job.h"
#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

inline constexpr const char* reducer_flag = "--reducer";  // Its arguments are those of a turn process.
[[noreturn]] void reducer_main(int parent_pid, std::size_t memory_bytes_max);

class ReducerProcess {
 public:
  explicit ReducerProcess(std::size_t memory_bytes_max) : memory_bytes_max_(memory_bytes_max) {}

  // Starts the process unless it runs, and gives it this dataflow::ReducerJob, or a fresh dataflow::SortedRowsJob.
  // Returns false if it cannot do that.
  bool prepare(const std::shared_ptr<const std::string>& job, Arrangement::Kind kind);
  // The blocks of a partition have to add up to its bytes.
  void begin_partition(std::uint64_t bytes);
  void add(std::string_view block);
  dataflow::DepotJob::Output take_output();  // It is empty if the process has died.

 private:
  std::string await_answer();

  const std::size_t memory_bytes_max_;
  ChildProcess process_;
  Fd socket_;
  std::shared_ptr<const std::string> job_;
};

}  // namespace m31::runtime::depot
