// Numbers as `top` shows them, which is short and rounded.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace m31::runtime::top {

std::string count_text(std::uint64_t count);                      // "1,201"
std::string counted(std::uint64_t count, std::string_view noun);  // "1 fibril", "2 fibrils"
std::string time_text(std::uint64_t ns);                          // "0.4 ms", "31 min"
std::string bytes_text(std::uint64_t bytes);                      // "310 MB"

}  // namespace m31::runtime::top
