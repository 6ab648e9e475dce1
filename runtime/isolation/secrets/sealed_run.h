// SealedRun: the computation of one secret, within the slices of the fibril that reveals it. That fibril is charged for
// it, and ending the fibril ends it. Each function runs in a Holder, with a host that refuses every call.
#pragma once

#include <optional>
#include <unordered_map>

#include "kernel/vm/heap_history.h"
#include "runtime/isolation/secrets/secret.h"

namespace m31::runtime {

struct SealedLimits {
  std::int64_t time_ns = INT64_MAX, wall_ns = INT64_MAX, memory_bytes = INT64_MAX, stack_bytes = INT64_MAX;
};

class SealedRun {
 public:
  enum class Progress : std::uint8_t { unfinished, finished, over_limit };

  // `payer` is the sandbox of the fibril that reveals, or null.
  SealedRun(Secret& target, SealedLimits limits, Sandbox* payer);

  const Secret& target() const { return *target_; }
  // Goes on until the slice of `revealer` is over.
  Progress advance(vm::Host& host, const vm::Fibril& revealer);
  // REQUIRES: it has finished.
  const SealedOutcome& outcome() const { return *results_.at(target_.get()).outcome; }
  // Returns the name of the limit. REQUIRES: it is over one.
  std::string_view exceeded() const { return exceeded_; }

 private:
  class SealedHost;
  struct Result {
    std::shared_ptr<const SealedOutcome> outcome;
    std::size_t uses_left = 0;
  };

  Progress run_steps(SealedHost& host);
  // These return nothing while the step is unfinished, or if it has exceeded a limit.
  std::optional<SealedOutcome> run_step(const Secret& secret, SealedHost& host);
  std::optional<SealedOutcome> run_function(const Secret& secret, const SealedValue& argument, SealedHost& host);
  SealedOutcome sealed(const Secret& secret, Holder holder, vm::Slot value) const;
  bool is_kept(const Secret& secret) const;
  std::int64_t memory_bytes_max() const;

  const Secret::Ptr target_;
  SealedLimits limits_;  // The time is what is left.
  const std::uint64_t began_ns_;
  std::vector<const Secret*> steps_;  // These have no outcome yet, and the next one is last.
  std::unordered_map<const Secret*, Result> results_;
  Holder running_;
  MemoryCharge charge_;  // This is for `running_`.
  std::uint64_t stream_counter_ = 0;
  vm::HeapHistory heap_history_;
  std::string_view exceeded_;
};

}  // namespace m31::runtime
