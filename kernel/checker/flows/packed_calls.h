// Gives the program's calls on tables a second form, which runs if the table turns out to be packed
// (kernel/code/flows/packed_forms.h). That depends on no sizes, so all nodes compile the same code.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns whether the value is likely enough to be packed for a second form to be worth its time.
bool expects_packed(Inference& in, const Expr& list);

// The list is the first argument of `call`, so many calls deep. `make_form` gets an expression that reads it. Nothing
// happens unless the form has the type of the call, and can be repeated.
void add_packed_form(Inference& in, Expr& call, std::uint32_t depth, const std::function<Expr*(Expr* list)>& make_form);
// This does so if share/m31/kept_tables.m31 has a form for the called function.
void add_packed_form(Inference& in, Expr& call);

// For `list` of a stream of flat records, such as `map(r => {r.a, r.b})` makes, this returns a call that packs them.
// It returns null for any other call.
Expr* packing_call(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span);

// For a list of flat records that is declared as a List[Any], this returns a conversion that keeps it packed. It
// returns null for any other value.
Expr* table_as_anys(Inference& in, Expr* value, const Type* declared, syntax::Span span);

}  // namespace m31::types
