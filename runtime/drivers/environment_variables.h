// The environment of the session's programs. The process's own never changes, because `setenv` is not safe beside other
// threads, so the changes are kept here. Any thread may call these functions.
//
// A variable that `sys.secretEnv` has read is hidden. It keeps its value, because the cell may be run again.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

using ChangedVariables =
    std::map<std::string, std::optional<std::string>, std::less<>>;  // One without a value is unset.

void change_variable(std::string name, std::optional<std::string> value);
ChangedVariables changed_variables();
std::optional<std::string> environment_variable(const std::string& name);  // It also returns a hidden one.

void hide_variable(std::string name);
bool is_hidden_variable(std::string_view name);

// These return settings such as "A=B", without the hidden ones. The second also leaves out the changes.
std::vector<std::string> visible_environment();
std::vector<std::string> inherited_environment();

// Returns the working folder as `cd` has named it, perhaps through symbolic links. It is also the value of PWD.
std::string logical_folder();
// A `..` removes the last part of that name, as in bash. Returns 0 or an errno.
int change_folder(const std::string& folder);

}  // namespace m31::runtime
