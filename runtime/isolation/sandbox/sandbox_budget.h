// SandboxBudget: the FlowBudget of a flow in a sandbox. docs/guides/sandboxes.md states its two allowances.
//
// Neither counts against a limit, so code that stays within its limits on one core never fails because of a guess.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "kernel/vm/flow_budget.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

class SandboxBudget final : public vm::FlowBudget {
 public:
  // The flow reads its input with `capability`, which is a literal, and could use so many cores.
  SandboxBudget(Sandbox& sandbox, std::string_view capability, std::size_t cores)
      : sandbox_(hold(sandbox)), capability_(capability), cores_(cores) {}
  ~SandboxBudget() override { release(); }
  SandboxBudget(const SandboxBudget&) = delete;

  Limits reserve() override;
  void release() override;
  void commit(std::uint64_t spent_ns, std::uint64_t used_ns) override;
  std::string refusal() const override;
  bool spend(std::uint64_t ns) override;
  std::uint64_t thread_time_ns() const override;
  std::uint64_t group() const override;

 private:
  void add(std::atomic<std::int64_t> Sandbox::*counter, std::int64_t amount);
  std::int64_t spare_ns() const;
  std::int64_t spare_bytes(std::int64_t divisor) const;

  const std::shared_ptr<Sandbox> sandbox_;
  const std::string_view capability_;
  const std::size_t cores_;
  std::int64_t reserved_bytes_ = 0;
};

}  // namespace m31::runtime
