// A copy of a file that others write to, in the folder for temporary files.
#pragma once

#include <cstddef>
#include <string>

namespace m31::store {

// Copies `from`, its first `head_bytes` at once and before all others, and gives the copy's path: the caller removes
// it. Gives an errno. Blocks on the disk.
int copy_to_temporary(const std::string& from, std::size_t head_bytes, std::string& path);

}  // namespace m31::store
