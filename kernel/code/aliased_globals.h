// A function that gets a top-level variable as a `var` parameter, and also reads it by its name, sees its own changes
// under both names, provided that the value is not shared. Nothing may therefore share such a value behind the
// program's back: the session gives the cell a copy of it, and the cell's fibril keeps no memos.
#pragma once

#include <set>
#include <string_view>

#include "kernel/types/core.h"

namespace m31::code {

// A cell with such a call begins by setting this global, whose name no program can have.
inline constexpr std::string_view aliasing_mark = "<aliasing>";

std::set<std::string_view> aliased_globals(const core::FnInstance& cell);

}  // namespace m31::code
