// KeptCode: the typed code of all cells of a session. Each check makes every function that its cell calls again, often
// in several attempts, and in memory that ends with the check. Only what the cell reaches is copied from there, and
// only if no earlier cell has made the same.
#pragma once

#include <deque>
#include <string_view>
#include <unordered_map>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::types {

class KeptCode {
 public:
  const core::FnInstance* keep(const core::FnInstance& cell);  // Returns its copy.
  const std::deque<core::FnInstance>& functions() const { return functions_; }

 private:
  Arena arena_;
  std::deque<core::FnInstance> functions_;
  std::unordered_map<std::string_view, const core::FnInstance*> by_identity_;  // It has the latest of each.
};

}  // namespace m31::types
