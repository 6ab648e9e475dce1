// FlowThreads: the threads that a host lends to flows, which run their splits on them (kernel/dataflow/splits).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "kernel/vm/flow_sizes.h"

namespace m31::vm {

class ChunkSource;
class FlowBudget;
struct Fibril;

// The host is informed of each split that a mapper in this process has read. Thread: any.
class SplitLog {
 public:
  virtual ~SplitLog() = default;
  virtual void was_read_here(std::uint64_t began_ns, std::uint64_t bytes) = 0;  // The time is by the steady clock.
  using Counts = std::map<std::string, std::uint64_t>;
  virtual Counts counts() = 0;  // Returns how many splits each agent has read, and how many were read "here".
};

// What `explain` may tell a fibril about this machine and others.
struct Insight {
  bool has_clock = false, has_nodes = false;
  std::uint64_t peak_bytes = 0;      // This is the largest resident size that the process has had.
  bool lets_programs_leave = false;  // Its sandbox lets agents run the program of `sh.map`.
};

// It outlives all fibrils. Thread: any.
class FlowThreads {
 public:
  virtual unsigned count() const = 0;
  // Runs the job soon. Groups take turns, and each keeps its order. Jobs do not wait, and take some tens of
  // milliseconds.
  virtual void submit(std::function<void()> job, std::uint64_t group) = 0;
  void submit(std::function<void()> job) { submit(std::move(job), 0); }
  virtual bool has_free_memory(std::size_t bytes) const = 0;
  virtual std::size_t free_bytes() const = 0;
  virtual SplitSizes sizes() const = 0;
  // The owner calls this once for each flow that can be split.
  virtual std::shared_ptr<SplitLog> begin_flow(Fibril& owner, const ChunkSource& source) = 0;
  // Returns null unless the owner is in a sandbox.
  virtual std::shared_ptr<FlowBudget> budget_of(Fibril& owner, const ChunkSource& source) = 0;

 protected:
  ~FlowThreads() = default;
};

}  // namespace m31::vm
