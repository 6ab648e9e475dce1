// Finds the readers of `csv`, `tsv`, `json` and `parquet` whose rows are only used as `row.name`, and passes them those
// names. Making values of fields that nobody looks at would take most of a flow's time.
#pragma once

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

// Returns whether this native word reads the rows of a table or the values of JSON from a stream of text.
bool is_reader(const core::Expr& expr);
bool is_table_reader(const core::Expr& expr);
// Returns whether this is one of the calls that with_used_fields puts around a reader.
bool is_narrowing(const core::Expr& expr);

// Returns the body of `function` with `rows.only`, `rows.sparse`, `rows.needed` or `rows.expect` around its readers.
const core::Expr* with_used_fields(core::FnInstance& function, Arena& arena);

}  // namespace m31::code
