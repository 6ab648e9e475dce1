// How errors, traces and the views of a session name functions. These are pure.
#pragma once

#include <string>

#include "kernel/types/core.h"

namespace m31::runtime {

// Returns whether the user wrote the function, as opposed to the library or the checker.
bool is_users(const core::FnInstance& function);
// Returns whether traces leave the function out, because the checker generated it or it is private to the library.
bool is_internal(const core::FnInstance& function);
// Returns the name of a fibril that started in this function.
std::string fibril_name_for(const core::FnInstance& function);
// Returns the same, except that a fibril of the library is named after its module, such as "parallel".
std::string work_name_for(const core::FnInstance& function);

}  // namespace m31::runtime
