// An editor can only underline the file that was checked, but the checker also reports on the modules that it imports.
#pragma once

#include <vector>

#include "kernel/checker/program.h"

namespace m31::shell {

// Returns diagnostics that all point into `source`. One from a module moves to the call that caused it, or else to the
// import, and its real location becomes its first note. Warnings that concern only a module are dropped.
std::vector<syntax::Diagnostic> own_diagnostics(const syntax::SourcePtr& source,
                                                const std::vector<syntax::Diagnostic>& diagnostics,
                                                const types::Environment& environment);

}  // namespace m31::shell
