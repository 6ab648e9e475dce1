// The two halves of host.copy: one machine plans a copy and reads its batches, and another one writes them.
// These functions block, so they run on the pool.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

struct CopyStep {
  // A folder gets its mode in a last step, since it may be one that cannot be written to.
  enum class Kind : std::uint8_t { make_folder, write_part, make_link, finish_folder };
  std::string path;  // It is relative to what is copied, and empty for that itself.
  Kind kind = Kind::make_folder;
  unsigned mode = 0;
  std::string link;
  std::int64_t offset = 0, size_bytes = 0;
  bool ends_file = false;
};

struct CopyPlan {
  std::string name;  // A single file has this name if it is copied into a folder. It is empty for a folder.
  std::int64_t files = 0, bytes = 0;
  std::vector<std::vector<CopyStep>> batches;
};

// A link is followed if it is the source itself. Inside a folder it is copied as a link.
std::expected<CopyPlan, Failure> plan_copy(const std::string& source);
std::expected<std::string, Failure> read_step(const std::string& source, const CopyStep& step);

// Returns the path that the copy gets. A single file goes into `target` if that is a folder or ends in a slash.
std::expected<std::string, Failure> place_copy(const std::string& target, const std::string& name);
// A file is written under another name, which contains `token`, and replaces the old one when it is whole.
std::expected<void, Failure> write_step(const std::string& place, const CopyStep& step, std::string_view data,
                                        const std::string& token);
void abandon_step(const std::string& place, const CopyStep& step, const std::string& token);

}  // namespace m31::runtime
