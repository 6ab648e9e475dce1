// A table as HTML. Every text in it is escaped. Pure.
#pragma once

#include "kernel/data/grid.h"

namespace m31::data {

// With these classes, MathJax 3 and MathJax 2 do not typeset data such as "$5 to $10" as a formula.
inline constexpr const char* no_formulas = "mathjax_ignore tex2jax_ignore";

std::string html_table(const Grid& grid);  // REQUIRES: it has columns

}  // namespace m31::data
