// Translates the format fields of Python and Rust into interpolations, for the advice of syntax errors.
#pragma once

#include <string>
#include <string_view>

namespace m31::syntax {

// Translates the text between the braces of one field: `x:.2f` becomes `\(fixed(x, 2))`.
std::string interpolation_for(std::string_view field);
// Translates the source text of a whole f-string, without its prefix.
std::string without_format_fields(std::string_view text);

}  // namespace m31::syntax
