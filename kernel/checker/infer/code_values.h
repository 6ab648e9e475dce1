// The conversions between strings and `Code` (share/m31/code_words.m31). A string converts only if the program shows
// which of its parts are text and which are values.
#pragma once

#include "kernel/checker/infer/inference.h"
#include "kernel/quoting/code.h"

namespace m31::types {

bool is_code(const Type* type);

// Returns whether a String is made of literals, interpolations, and variables that only hold literals.
bool is_written_code(Inference& in, const Expr& text);

// Converts a String to `Code`. Its holes become values, and any computed part becomes unquoted text, as with `raw`.
Expr* as_code(Inference& in, Expr* text);

// Returns the text of a `Code`, and any other value unchanged.
Expr* as_string(Inference& in, Expr* value);

// Returns a list, Map, tuple, record or stream with each `Code` replaced by its text, for display or export.
Expr* with_code_as_strings(Inference& in, Expr* value);

// Records the parts of an interpolation. Returns it as a `Code` if its holes are `Code`, and otherwise only numbers.
Expr* with_written_parts(Inference& in, Expr* text, std::vector<WrittenPart> parts);

// Returns `left + right` if that is a `Code`, and otherwise null.
Expr* joined_code(Inference& in, Expr* left, Expr* right, syntax::Span span);

// Gives values that are partly strings and partly `Code` one of these types.
void match_strings_and_code(Inference& in, std::vector<Expr*>& values);

quoting::Part::Kind kind_of_hole(Inference& in, const Type* type);

// Returns the name of the variable that an expression reads, or "".
std::string_view variable_read_by(Inference& in, const Expr& value);

}  // namespace m31::types
