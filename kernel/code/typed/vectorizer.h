// Turns the body of a typed loop into a VectorPlan. README.md says why its rows may run in another order.
#pragma once

#include <optional>
#include <set>

#include "kernel/code/expr_builder.h"
#include "kernel/code/typed/vector_plan.h"

namespace m31::code {

struct RowLoop {
  const core::Expr* body = nullptr;
  std::uint32_t row = 0;  // The locals before this one outlive a row, and so do those in `caches`.
  // These locals and expressions only hold what the loop has remembered, so any earlier value of them is valid too.
  std::set<std::uint32_t> caches;
  std::set<const core::Expr*> cache_tests;
};

struct VectorCode {
  const VectorPlan* plan = nullptr;
  ExprBuilder::Kids arguments;
  ExprBuilder::Kids commits;  // These statements apply the outputs of the run in the local `run`.
  std::uint32_t run = 0;
  // Each of these locals counts all rows. The caller has to set it for each row that is left, and after the block.
  std::set<std::uint32_t> row_counters;
};

// Returns nothing if every row would be left to the loop.
std::optional<VectorCode> vectorize(const RowLoop& loop, const ExprBuilder& build, Arena& arena);

}  // namespace m31::code
