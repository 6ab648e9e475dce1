// Decides which files `m31sh test`, `check` and `fmt` read, and which definitions a test runs.
#pragma once

#include <cstdlib>
#include <expected>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/syntax/ast.h"

namespace m31::shell {

// Returns the sorted .m31 files below a folder, without hidden ones. Links to folders are not followed.
std::expected<std::vector<std::string>, std::string> programs_below(const std::string& folder);

// Returns these paths with each folder replaced by the programs below it.
std::expected<std::vector<std::string>, std::string> programs_in(const std::vector<std::string>& paths);

// While it lives, the files below a folder can import modules by their paths from that folder.
class ModuleRoot {
 public:
  explicit ModuleRoot(const std::string& folder) {
    if (const char* path = std::getenv("M31_PATH")) before_ = path;
    ::setenv("M31_PATH", (folder + ":" + before_).c_str(), 1);
  }
  ~ModuleRoot() { ::setenv("M31_PATH", before_.c_str(), 1); }
  ModuleRoot(const ModuleRoot&) = delete;

 private:
  std::string before_;
};

// The definitions of a script that depend on its command line, which a test does not have.
class CommandLineUsers {
 public:
  explicit CommandLineUsers(const std::vector<const syntax::Node*>& definitions);

  // Returns whether the code reads the command line, or names one of those definitions.
  bool includes(const syntax::Node& code) const;

 private:
  std::set<std::string_view> names_;
};

}  // namespace m31::shell
