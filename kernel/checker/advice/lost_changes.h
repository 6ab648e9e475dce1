// Warnings about code that would change something in Python, Go or JavaScript, but has no such effect in M31.
//
// `code` is a function, a lambda or a whole program. The functions inside it are left to their own checks.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/checker/reporter.h"
#include "kernel/syntax/ast.h"

namespace m31::types {

// Warns when a variable holds a copy, a part of it is changed, and it is never read again. `written` has the offsets of
// the variables that are written, which tell a call that changes its first argument from one that does not.
void warn_of_changed_copies(Reporter& reporter, const syntax::Node& code, std::vector<std::uint32_t> written);
// Warns about `--i`, which negates twice.
void warn_of_decrements(Reporter& reporter, const syntax::Node& code);

}  // namespace m31::types
