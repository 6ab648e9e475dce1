// ExactSumCode: the code that a fused loop runs in place of `sum` of a List[Float]. It keeps a data::FloatPair in two
// variables, so that machine code has it in registers, and calls a native word only for what the pair cannot hold.
#pragma once

#include <cstdint>

#include "kernel/code/expr_builder.h"

namespace m31::code {

class ExactSumCode {
 public:
  const core::Expr* start(const ExprBuilder& build);
  const core::Expr* add(const ExprBuilder& build, const core::Expr* value) const;
  const core::Expr* result(const ExprBuilder& build) const;

 private:
  std::uint32_t high_ = 0, low_ = 0, wide_ = 0, is_wide_ = 0;  // These are locals.
};

}  // namespace m31::code
