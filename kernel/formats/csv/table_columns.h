// The columns of tables that are read one after the other, as files are: by their names, wherever each stands. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace m31::formats {

// For each of `names` its number in `known`, or -1. A name that differs in letter case or blanks alone is the same,
// where no other is nearer.
std::vector<int> match_columns(std::span<const std::string> names, std::span<const std::string> known);

// Does the first row of a later table name its columns? Else it goes on with the rows of the one before, as what `split
// -l` writes does. `matches`: what match_columns gave for it.
bool names_columns(std::span<const std::string> row, std::span<const int> matches);

}  // namespace m31::formats
