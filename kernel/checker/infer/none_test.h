// Tests for None: `== None`, `!= None`, `??`, `?.` and the pattern `None`. A cell of a table that has not passed
// through `typed` keeps its text even if it is missing, so for an Any the test also looks at the format of the cell.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns a Bool expression that says whether `value`, which is an Any or an optional, counts as None.
Expr* test_for_none(Inference& in, Expr* value, syntax::Span span);

// Returns `value`, in which a chain of fields such as `r.a.b` gives None if a JSON object lacks one of the keys. The
// same holds for the parts of a tuple. Generated syntax asks for this with a call of `if_present_name`.
Expr* if_present(Inference& in, Expr* value);
inline constexpr std::string_view if_present_name = "missing_values._ifPresent";

// Returns `left == right`, or its opposite, if one of them is an Any and the other has the type None. Otherwise it
// returns null.
Expr* compare_any_with_none(Inference& in, bool is_equal, Expr* left, Expr* right, syntax::Span span);

// An empty cell is None, so a program that compares an Any with "" would miss the very cells that it looks for. Returns
// `value`, which raises an error for None if `other` is that literal or a list literal with it.
Expr* refuse_none_beside_empty_string(Inference& in, Expr* value, const Expr& other);

// Returns `item in container` if the item has cells, which may be missing, and the container has none. Otherwise null.
Expr* test_cell_in(Inference& in, Expr* item, Expr* container, syntax::Span span);

// Returns the first argument of `any.binary` (kernel/types/any_operator.h).
std::string operator_text(std::string_view name, const Expr& left, const Expr& right);

}  // namespace m31::types
