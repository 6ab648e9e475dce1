// Recognises a command of a Unix shell, such as `ls -la | grep txt`, among the lines of a program that has errors.
#pragma once

#include <vector>

#include "kernel/syntax/diagnostic.h"

namespace m31::syntax {

// Replaces all errors on such a line by one, which shows how to run the command. `has_parsed` means that the errors
// come from the checker. A line then only counts as a command if its first word is an error.
void report_shell_lines(const SourcePtr& source, std::vector<Diagnostic>& errors, bool has_parsed);

}  // namespace m31::syntax
