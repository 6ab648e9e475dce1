// ControlGroups: the limits that a container or a service manager has set for this process, in either version of
// cgroups. Each function returns the tightest limit of all enclosing groups, or unknown_amount if there is no limit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace m31::runtime {

class ControlGroups {
 public:
  // Tests pass a folder that contains made-up files for proc and sys as `root`.
  explicit ControlGroups(const std::string& root = {});

  std::uint64_t memory_bytes() const;
  std::uint64_t free_memory_bytes() const;  // Cached pages of files count as free.
  std::uint64_t cores() const;              // A quota of processor time is rounded up.

 private:
  // Inside a container, the visible part of the hierarchy begins at the container's own group.
  struct Hierarchy {
    std::string mount, path;
    bool is_unified = false;
    std::uint64_t least(std::uint64_t (*limit_in)(const std::string& folder, bool is_unified)) const;
  };
  static Hierarchy hierarchy_of(const std::string& root, std::string_view controller);

  Hierarchy memory_, cpu_;
};

}  // namespace m31::runtime
