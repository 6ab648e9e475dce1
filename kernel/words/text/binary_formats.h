// Recognises input that is not text by its first bytes, so that nobody counts the lines of a workbook. Pure.
#pragma once

#include <string_view>

namespace m31::words {

// Describes the input for a message, such as "a PDF document". Returns an empty string if it may be text.
std::string_view binary_format_of(std::string_view start);

}  // namespace m31::words
