// KeptResults: the values of `_1`, `_2` and so on (kernel/checker/numbered_results.h). Each is a copy outside of all
// heaps, because the heap of a cell also holds everything that the cell has read. Used on the session's processor.
#pragma once

#include <deque>
#include <memory>

#include "kernel/vm/fibril.h"
#include "runtime/session.h"

namespace m31::runtime {

// A name or a numbered result, for checkpoints.
struct NamedValue {
  std::string_view name;
  const types::Type* type = nullptr;
  vm::Slot value = 0;
  std::uint64_t version = 0;       // It differs whenever the name is assigned.
  std::uint64_t read_version = 0;  // It also differs when a cell has read the name, and may have closed an end in it.
  std::string_view code;           // of a result
};

class KeptResults {
 public:
  // Keeps the `_` of an ended cell under `name`, if it fits, and drops other results to make room.
  void add(std::string_view name, vm::Fibril& root, std::string_view code);
  void forget(std::string_view name);
  // Sets the global `name` of a new fibril, if there is such a result.
  void copy_into(vm::Fibril& root, std::string_view name);
  // Calls `visit` for each, the oldest first. The value may only be read.
  void each(const std::function<void(const NamedValue&)>& visit) const;
  Event listing() const;  // what `:results` shows

 private:
  struct Discard {
    void operator()(vm::Message* message) const;
  };
  struct Result {
    std::string name, code, glimpse;
    const types::Type* type = nullptr;
    std::unique_ptr<vm::Message, Discard> message;  // null for a scalar and for None
    vm::Slot scalar = 0;
    std::size_t bytes = 0;
    std::uint64_t version = 0;
  };

  std::deque<Result> results_;  // the latest last
  std::uint64_t added_ = 0;
};

}  // namespace m31::runtime
