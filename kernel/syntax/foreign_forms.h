// Replaces a bare syntax error with one that names the M31 form, where the line is written as in Python, Go or
// JavaScript. The forms are listed in foreign_forms.def. They are only tried after the parser has failed, so they
// cannot change the meaning of a valid program. Private to kernel/syntax.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/syntax/lexer.h"

namespace m31::syntax {

// The last of `errors` has ended the statement that begins at the token `statement`. If a known form explains it, it is
// rewritten, and the other errors inside that form are removed from `errors` and from `lexed`.
void recognise_foreign_form(Lexed& lexed, std::uint32_t statement, std::vector<Diagnostic>& errors);

}  // namespace m31::syntax
