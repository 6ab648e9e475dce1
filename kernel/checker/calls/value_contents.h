// The parts of `help(x)` and `reflect(x)` that are only known when the program runs (kernel/words/outline).
#pragma once

#include <functional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// It returns another expression that reads the described value.
using ValueReader = std::function<Expr*()>;

// Appends the fields `rows`, `memory`, `columns`, `shape` and `details`. Returns the statement that must run first.
Expr* add_content_fields(Inference& in, const ValueReader& value, bool needs_columns,
                         std::vector<std::pair<std::string_view, Expr*>>& fields);
// Returns the string that `help` prints.
Expr* help_of_value(Inference& in, const ValueReader& value, Description of);

}  // namespace m31::types
