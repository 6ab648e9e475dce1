// The checker keeps nothing of a program that has an error. When an editor opens such a file, the server checks it
// without the statements that fail, so that it can describe the names of the others.
#pragma once

#include <span>

#include "kernel/syntax/diagnostic.h"

namespace m31::shell {

// Replaces each top-level statement that has an error with spaces, so all offsets stay valid. The source need not
// parse. Returns null if that changes nothing.
syntax::SourcePtr without_failed_statements(const syntax::Source& source,
                                            std::span<const syntax::Diagnostic> diagnostics);

}  // namespace m31::shell
