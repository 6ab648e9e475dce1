// Code that takes a value apart, converts each part, and builds a value of another type with the same shape.
#pragma once

#include <functional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using ConvertPart = std::function<Expr*(const Access& part, const Type* to)>;

// The value is a tuple, record, list, map, union or value of a declared type. Each member of a union is converted to
// the whole of `to`. The keys of a map stay as they are.
Expr* rebuilt(Inference& in, Expr* value, const Type* to, syntax::Span span, const ConvertPart& convert);

// Returns false for a case that cannot be constructed, because a field has the type Never.
bool is_inhabited(const Constructor& constructor);

}  // namespace m31::types
