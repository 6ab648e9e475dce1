// MapperThreads: the threads on which the flows of a node run their splits. There is one for each processor, and each
// starts when it is first needed.
#pragma once

#include <map>
#include <mutex>

#include "kernel/vm/flow_threads.h"
#include "runtime/base/io/blocking_pool.h"

namespace m31::runtime {

class MapperThreads final : public vm::FlowThreads {
 public:
  explicit MapperThreads(unsigned count);

  unsigned count() const override { return count_; }
  using FlowThreads::submit;
  void submit(std::function<void()> job, std::uint64_t group) override;
  bool has_free_memory(std::size_t bytes) const override;
  std::size_t free_bytes() const override;
  vm::SplitSizes sizes() const override { return vm::SplitSizes::for_tests(forced_split_bytes_); }
  std::shared_ptr<vm::SplitLog> begin_flow(vm::Fibril& owner, const vm::ChunkSource& source) override;
  std::shared_ptr<vm::FlowBudget> budget_of(vm::Fibril& owner, const vm::ChunkSource& source) override;

 private:
  std::function<void()> next_job();

  const unsigned count_;
  const std::size_t forced_split_bytes_;
  std::mutex mutex_;                                          // It guards the next two.
  std::multimap<std::uint64_t, std::function<void()>> jobs_;  // The key is the group.
  std::uint64_t last_group_ = 0;
  BlockingPool pool_;
};

}  // namespace m31::runtime
