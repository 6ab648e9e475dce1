// Keeps the line "while reading FILE, line N" for an error that passes to another fibril, as it does out of a sandbox.
#pragma once

#include <string>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

void note_failed_row(FibrilRecord& failed);

// Returns that line for the error that has ended this main fibril, whose headline is `what`, or an empty string.
std::string about_failed_row(const FibrilRecord& root, const std::string& what);

}  // namespace m31::runtime
