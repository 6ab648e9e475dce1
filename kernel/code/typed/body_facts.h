// BodyFacts: what has to be known about a function before it is copied into a typed loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kernel/types/core.h"

namespace m31::code {

class BodyFacts {
 public:
  explicit BodyFacts(const core::FnInstance& function);

  // Returns whether the variable gets its value in one place, and is never changed in place.
  bool is_set_once(std::uint32_t local) const { return changes_[local] <= 1; }

  std::size_t nodes = 0;
  bool gives_items = false, returns_early = false;
  bool can_be_copied = true;

 private:
  void visit(const core::Expr& expr, bool is_in_loop);
  void note_changes_by(const core::Expr& expr);

  std::vector<std::uint32_t> changes_;
};

// A typed loop merges no parts, and its joins do not read ahead (kernel/code/flows/flow_functions.cc). This returns
// what is left of such a statement, which may be null, and any other expression as it is.
const core::Expr* part_for_mapper(const core::Expr& expr);
// Returns whether the call or native function may change this argument in place.
bool is_var_argument(const core::Expr& call, std::size_t number);

}  // namespace m31::code
