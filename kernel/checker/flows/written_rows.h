// Rows that are read once, by a function that reduces them or by the front end that writes them, need not be kept.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the name of the library's function that this expression calls, or "".
std::string_view library_callee(const Expr& call);
std::vector<Expr*> changeable_kids(const Expr& expr);

// Returns whether these are functions of the library that read their first argument once and keep little of it.
bool is_reducer(const Callable& callable);

// `deltas` of a stream returns a list, since programs index it. If `rows` is such a list, perhaps behind `map` or
// `filter`, this returns a stream of the same items. Otherwise it returns `rows`.
Expr* as_flow(Inference& in, Expr* rows);

// `rows` are about to be saved. If they come from `typed` with declared columns, this returns the arguments of that
// call, which `save` converts in batches (share/m31/typed_saving.m31). Otherwise it returns `rows`.
Expr* as_typed_later(Inference& in, Expr* rows);

// Makes the value of a cell write itself as CSV or as a JSON array, without a list of all rows.
Expr* as_written_rows(Inference& in, Expr* value, StreamValue form);

// Returns whether the value of a script may be the unprocessed output of an external program.
bool may_be_program_output(Inference& in, const Expr& value);
// Returns the function that prints many lines of this value at a time, or nothing if each needs a call of its own.
std::string_view printer_of_lines(Inference& in, const core::Expr& value);

}  // namespace m31::types
