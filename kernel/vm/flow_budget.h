// FlowBudget: what the mappers of one flow may use of the sandbox in which its owner runs (kernel/dataflow/splits).
// Their work is a guess until the owner commits it, and the sandbox's code can make every guess fail.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>

namespace m31::vm {

class FlowBudget {
 public:
  static constexpr std::int64_t bytes_per_mapper_min = 12 << 20;
  struct Limits {
    std::size_t mappers = SIZE_MAX;
    std::size_t heap_bytes = SIZE_MAX, stack_bytes = SIZE_MAX;  // These are for each mapper.
    auto fields() { return std::tie(mappers, heap_bytes, stack_bytes); }

    // Shares so much memory among as many of the mappers as it suffices for. Each has the program's values, its heap,
    // three results that wait for their turn, and the text of those splits.
    void fit_into(std::size_t bytes, std::size_t cores) {
      mappers = std::min({mappers, cores, bytes / bytes_per_mapper_min});
      heap_bytes = std::min(heap_bytes, bytes / 6 / std::max<std::size_t>(mappers, 1));
    }
  };
  virtual ~FlowBudget() = default;

  // ---- for the owner
  // Sets memory aside until `release`. There are no mappers in the result if too little is left.
  virtual Limits reserve() = 0;
  virtual void release() = 0;
  // A result has been committed for which `spent_ns` were spent. The sandbox is charged `used_ns` instead.
  virtual void commit(std::uint64_t spent_ns, std::uint64_t used_ns) = 0;
  virtual std::string refusal() const = 0;  // Returns why the input may no longer be read, or an empty string.

  // ---- on any thread
  // Returns false if the mappers have to stop, because their time is used up or their memory is needed.
  virtual bool spend(std::uint64_t ns) = 0;
  virtual std::uint64_t thread_time_ns() const = 0;
  virtual std::uint64_t group() const = 0;  // See FlowThreads::submit.
};

}  // namespace m31::vm
