// `name??` and `??name`, which ask for the help and the source of a name. Pure.
#pragma once

#include <string_view>

namespace m31::assist {

// Returns the name, which may have dots, if the whole cell is such a question; otherwise an empty string. With a space
// before it, `??` is the operator, and the cell continues on the next line.
std::string_view source_asked_for(std::string_view cell);

}  // namespace m31::assist
