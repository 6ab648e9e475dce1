// Windows-1252, in which old programs and plain saving from Excel write texts of Western Europe. Pure.
#pragma once

#include <string>
#include <string_view>

namespace m31::words {

// Can a text be in it? Five bytes stand for nothing.
bool is_windows_1252(std::string_view text);
// As UTF-8.
void append_windows_1252(std::string& out, std::string_view text);

}  // namespace m31::words
