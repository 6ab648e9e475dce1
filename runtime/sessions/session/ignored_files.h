// awk and jq read the files that follow their program, so people expect the same of `m31sh -c 'stdin | count' a.txt`.
// Here those are only arguments, and the program would silently read standard input instead.
#pragma once

#include <span>
#include <string>

#include "kernel/checker/program.h"

namespace m31::runtime {

// Adds a warning if an argument names a file, and the program uses `stdin` but never asks for its arguments.
// REQUIRES: checked.ok()
void warn_of_ignored_files(types::Checked& checked, std::span<const std::string> arguments);

}  // namespace m31::runtime
