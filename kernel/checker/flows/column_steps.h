// What the function of `columns` does to each column, if it is written like `t => {...t, total: cumulative(t.n)}`.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

struct ColumnSteps {
  // There is one for each part of the record. A spread of the table has no name, and a copy has no function.
  struct Step {
    std::string_view name, function, column;
    std::optional<std::int64_t> argument;  // This is a count, or 1 for `descending: True`.
  };
  static constexpr std::string_view other_function = "?";  // Only the written function can compute such a column.

  std::vector<Step> steps;
  std::set<std::string_view> used;  // The function reads no other columns, although it may pass them on.

  static std::optional<ColumnSteps> of(Inference& in, const Expr& function);
  bool are_running() const;  // Each row only depends on a total, or on the row before it.
  Expr* steps_as_list(Inference& in, syntax::Span span) const;  // Its items are (String, String, String, Int).
  Expr* used_as_list(Inference& in, syntax::Span span) const;
};

}  // namespace m31::types
