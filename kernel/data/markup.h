// Text as HTML and XML take it. Pure; linear.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace m31::data {

std::string well_formed(std::string_view text);     // U+FFFD in place of what is no UTF-8
// Well-formed, & < > " ' escaped, blanks in place of control characters (XML has none), cut behind `characters_max` with an ellipsis.
std::string escaped(std::string_view text, std::size_t characters_max = SIZE_MAX);
std::string base64(std::string_view bytes);         // on one line

}  // namespace m31::data
