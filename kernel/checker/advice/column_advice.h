// Advice for users of data frames, who ask a table for a column with `df["age"]` or `df.age`. A table is a list or
// stream of rows here, so a column is `df | map(.age)`.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the advice, or an empty string if a `table` cannot have rows with such a field.
std::string advice_for_column(Inference& in, const Type* table, std::string_view name);

// Reports an error if `index` is a string literal or a list of them, and a `table` may have these columns. Otherwise it
// returns null.
Expr* refuse_column_index(Inference& in, const Type* table, const syntax::Node& index);

// Reports an error for a call such as `sortBy("age")`, in which the library requires `.age`. Otherwise it returns null.
Expr* refuse_quoted_columns(Inference& in, const Callable& callable, const std::vector<Arg>& args);

// Returns the entry `name:table` or `name:groups` of habits.def for a call that has failed, or an empty string.
std::string advice_for_table_call(Inference& in, std::string_view name, const std::vector<Arg>& args);

}  // namespace m31::types
