// KeptResults: the values of `_1`, `_2` and so on (kernel/checker/numbered_results.h). What a result shares
// with a variable does not count towards their limit. Used on the session's processor.
#pragma once

#include <deque>
#include <memory>

#include "kernel/vm/kept_value.h"
#include "runtime/session.h"

namespace m31::runtime {

// A name or a numbered result, for checkpoints.
struct NamedValue {
  std::string_view name;
  const types::Type* type = nullptr;
  vm::Slot value = 0;
  std::uint64_t version = 0;       // It differs whenever the name is assigned.
  std::uint64_t read_version = 0;  // It also differs when a cell has closed an end or read a stream in the value.
  std::string_view code;           // of a result
};

class KeptResults {
 public:
  // Keeps the result of a cell, if it fits, and drops other results to make room. A cell that has failed has null.
  void add(std::string_view name, vm::KeptValue::Ptr value, std::string_view code);
  void forget(std::string_view name);
  bool limit();  // Drops results until the rest fit, and returns whether it has dropped any.
  vm::KeptValue::Ptr find(std::string_view name) const;
  void append_values(std::vector<vm::KeptValue*>& to) const;
  // Calls `visit` for each, the oldest first. The value may only be read.
  void each(const std::function<void(const NamedValue&)>& visit) const;
  Event listing() const;  // what `:results` shows

 private:
  struct Result {
    std::string name, code, glimpse;
    vm::KeptValue::Ptr value;
    std::uint64_t version = 0;
  };

  std::deque<Result> results_;  // the latest last
  std::uint64_t added_ = 0;
};

}  // namespace m31::runtime
