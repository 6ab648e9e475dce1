// Decides which files and which definitions `m31sh test` runs.
#pragma once

#include <expected>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/syntax/ast.h"

namespace m31::shell {

// Returns the sorted .m31 files below a folder, without hidden ones. Links to folders are not followed.
std::expected<std::vector<std::string>, std::string> programs_below(const std::string& folder);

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
