// Compares declared types by their structure, as the store does, and converts values between such types. Two
// declarations are the same if they have the same name without its module, and the same cases and fields. A sum type
// extends another if it only has further cases at its end.
#pragma once

#include <expected>
#include <string>

#include "kernel/data/datum.h"

namespace m31::data {

// Returns whether each value of `narrow` is also one of `wide`. A type extends itself.
bool extends(const types::Type* wide, const types::Type* narrow);
inline bool are_related(const types::Type* a, const types::Type* b) { return extends(a, b) || extends(b, a); }
// Returns whether `wide` extends `narrow`, and encodes each of its values with the same bytes.
bool extends_encoding(const types::Type* wide, const types::Type* narrow);

// The error names a case in the value that `to` lacks, as in "State.Failed". REQUIRES: the types are related.
std::expected<Datum, std::string> recast(const types::Type* to, const types::Type* from, Datum value);

// Shows the type with the declarations that it uses, as in "State? (State = Waiting() | Done(seconds: Int))".
std::string show_with_declarations(const types::Type* type);

}  // namespace m31::data
