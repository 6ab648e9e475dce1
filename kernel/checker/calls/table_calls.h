// Calls of the library's functions for tables and charts whose meaning depends on how their arguments are written.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Rewrites the arguments before an overload is chosen, so that the planner only has to know one spelling:
//   sortBy(.a, .b)     gets one function that returns a tuple, and so do `countBy` and `uniqBy`
//   sortBy(desc(.a))   gets a function that applies `desc` to the key
//   t.floor("hour")    gets a Duration, because the result is a time, whereas that of "day" is a date
//   isMissing(r.a)     gets None for a key that the row lacks
//   maxBy(map, .value) gets the entries of the Map in place of its keys
//   save({A: rows})    gets a workbook, and so does a path that is written with the ending .xlsx
//   save(map, path)    gets a path that warns if the file will lack a header
// REQUIRES: all arguments have their values.
void adapt_table_arguments(Inference& in, const Callable& callable, std::vector<Arg>& args);

// Turns `keepColumns` with literal names into a `map` if the rows come from a reader of tables, so that the flow is
// split and the other columns are skipped. Returns null for any other call.
Expr* projecting_call(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span);

// Tells the rules for flows that `duck.query` reads its rows as `parquet` does. Any other call is returned unchanged.
Expr* as_reader_of_batches(Inference& in, const FnDef& def, Expr* call);

// Names the axes of a chart such as `meanBy(.hour, .delay) | line`. Any other call is returned unchanged.
Expr* with_summary_axes(Inference& in, Expr* call);

}  // namespace m31::types
