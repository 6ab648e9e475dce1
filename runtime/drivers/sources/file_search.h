// Finds the files that `files(..)` reads, and notices where the result is probably not what the user meant.
// These functions block, so they run on the pool.
#pragma once

#include <expected>
#include <functional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/sources/file_list.h"
#include "runtime/drivers/tables/table_search.h"

namespace m31::runtime {

struct FoundFiles {
  std::vector<std::string> paths;
  std::vector<FileStamp> stamps;          // There are none unless all are regular files.
  std::vector<std::uint64_t> identities;  // See identities_of_parts.
  std::uint64_t bytes = 0;
  std::vector<std::string> warnings;
  TableFacts tables;
  auto fields() { return std::tie(paths, stamps, identities, bytes, warnings, tables); }
};

// The path of a folder stands for the files of a table below it.
// Nothing to count would look like counting nothing, so it is an error if no file matches.
// It is also an error if a path leads to a file that the sandbox does not grant.
std::expected<FoundFiles, Failure> find_files(const std::string& pattern, const MayEnter& may_enter,
                                              const Sandbox* sandbox = nullptr);
// Each name is the path of a file or, if there is no such file, a pattern. Their order is kept.
std::expected<FoundFiles, Failure> find_each_file(std::span<const std::string> names, const MayEnter& may_enter,
                                                  const Sandbox* sandbox = nullptr);

}  // namespace m31::runtime
