// The variables of earlier cells. Each has a value when the cell begins, and the cell may give it one other type. If it
// is read where it may have either type, the cell is checked again, and begins by widening it to a type that holds
// both.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the statements with which a cell begins: they widen variables, and give empty collections their types.
std::vector<Expr*> prepare_earlier_variables(Inference& in, const syntax::Node& cell);

// Returns the variable with this name, also if it is one of an earlier cell that is now changed for the first time.
Var* variable_to_change(Inference& in, std::string_view name, syntax::Span span);

// Returns the declared type of an earlier cell's variable if it takes this value, and otherwise null.
const Type* declared_type_for(Inference& in, std::string_view name, Expr* value, bool is_in_loop);

// Returns the assignment, together with what the session needs to keep the variable for later cells.
Expr* with_mark(Inference& in, const Var& var, Expr* assignment);

// Call it when the cell has been read. It decides what later cells know about the variable, or notes a widening.
void settle_earlier_variable(Inference& in, const Var& var, const Expr& cell);

}  // namespace m31::types
