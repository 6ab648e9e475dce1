// SummaryFunction: the function that receives each group, as a lambda that group_uses.h can rewrite. It may be written
// in place, defined with `fn`, or held in a variable.
#pragma once

#include <functional>
#include <optional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

struct SummaryFunction {
  // Returns nothing unless its code is known, and means the same when it is checked here. `group` is the List type.
  static std::optional<SummaryFunction> of(Inference& in, const syntax::Node& argument, const Type* group);

  // Calls `step` with the names and the source file of the function's definition.
  void inside(Inference& in, const std::function<void()>& step) const;

  const syntax::Node* lambda = nullptr;
  const syntax::Node* written = nullptr;  // This is its node in the program.
  Context context;
};

}  // namespace m31::types
