// Finds out what a program does with the rows of one reader. It follows them through variables, calls, streams, lists,
// tuples, records and the values of Maps. Any use that it does not know, such as printing, needs the whole row.
#pragma once

#include <set>
#include <string_view>

#include "kernel/types/core.h"

namespace m31::code {

struct RowUses {
  bool is_whole = false;
  bool is_stored = false;             // Rows are put into other values.
  bool needs_names = false;           // The rows have to keep all their columns, as when a join adds further ones.
  bool meets_table_function = false;  // Rows reach `typed`, `renameColumns` or `dropColumns`.
  std::set<std::string_view> fields;
};

// `reader` is an expression in the body of `function`, and its value is a Stream[Any].
RowUses uses_of_rows(const core::FnInstance& function, const core::Expr& reader);
// This also follows the rows through those three functions. The fields include the old names of renamed columns.
RowUses uses_behind_table_functions(const core::FnInstance& function, const core::Expr& reader);

}  // namespace m31::code
