// Makes a file or a folder appear at another path, with what its symbolic links lead to.
//
// These functions block.
#pragma once

#include "runtime/drivers/tasks/file_tree.h"

namespace m31::runtime {

// It keeps modes and modification times. Where possible, the files share their blocks or, in a huge tree, are hard
// links.
std::expected<void, Failure> copy_tree(const std::filesystem::path& from, const std::filesystem::path& to);
// Makes the symbolic links that a jail replaces by mounts, which is usually just one.
std::expected<void, Failure> link_for_jail(const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace m31::runtime
