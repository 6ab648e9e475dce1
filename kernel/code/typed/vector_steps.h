// VectorSteps: collects the steps of a VectorPlan. Equal steps are shared, and constant bits are folded.
#pragma once

#include <vector>

#include "kernel/base/arena.h"
#include "kernel/code/typed/vector_plan.h"

namespace m31::code {

class VectorSteps {
 public:
  using Kind = VectorStep::Kind;
  static constexpr StepNumber no_rows = 0, all_rows = 1;

  StepNumber add(const VectorStep& step);
  StepNumber constant(std::uint64_t word) { return add({.kind = Kind::constant, .value = word}); }
  StepNumber both(StepNumber a, StepNumber b);
  StepNumber either(StepNumber a, StepNumber b);
  StepNumber first_only(StepNumber a, StepNumber b);
  StepNumber is_nonzero(StepNumber words) { return add({Kind::compare, core::Prim::int_ne, {words, constant(0)}}); }
  bool is_bool(StepNumber step) const { return steps_[step].kind >= Kind::bit; }
  std::size_t size() const { return steps_.size(); }

  std::size_t add_output(const VectorOutput& output);               // Returns its number.
  const VectorPlan* finish(StepNumber left_rows, Arena& arena) &&;  // It drops the steps that nothing uses.

 private:
  std::vector<VectorStep> steps_{{.kind = Kind::bit, .value = 0}, {.kind = Kind::bit, .value = 1}};
  std::vector<VectorOutput> outputs_;
};

}  // namespace m31::code
