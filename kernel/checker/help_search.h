// Searches the library and the manual, as in `help("sliding window")`, for users who do not know the name of a
// function.
#pragma once

#include <string>
#include <string_view>

namespace m31::types {

class Library;

// Returns a page that lists the functions and types whose names or documentation match the words of `topic`, the best
// match first. It also knows the names of other languages (habits.def). The sections of the manual follow. If the topic
// names a page, that is returned instead.
std::string search_help(Library& library, std::string_view topic);
bool is_help_topic(Library& library, std::string_view word);

}  // namespace m31::types
