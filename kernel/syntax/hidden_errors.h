// One syntax error hides those behind it in its statement, and in the blocks of that. Where it comes with an edit, the
// text is read again with the edit made: a function pasted from another language is told all that is wrong at once.
#pragma once

#include <vector>

#include "kernel/syntax/diagnostic.h"

namespace m31::syntax {

// Adds to the errors that parsing `source` gave. Places and edits are those of `source`, and new edits overlap no
// others.
void add_hidden_errors(const SourcePtr& source, std::vector<Diagnostic>& errors);

}  // namespace m31::syntax
