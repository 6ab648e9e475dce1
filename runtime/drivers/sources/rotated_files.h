// Finds out what has become of a followed log while nobody watched its folder. It blocks.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "runtime/drivers/sources/growing_file.h"

namespace m31::runtime {

struct RotatedFiles {
  std::vector<GrowingFile> files;  // The oldest comes first.
  bool has_all = true;             // Each file that was open has been found.
};

// Returns the files that were open, at their positions. Each is found by its inode, or else as a copy that was made
// before it was truncated. If the log has been rotated, its rotations that were created since `time_ns` follow, such as
// `app.log.1` or `app.log-20270106`.
RotatedFiles find_rotated_files(const std::string& folder, const std::string& name,
                                std::span<const GrowingFile::Position> open, std::uint64_t time_ns);

}  // namespace m31::runtime
