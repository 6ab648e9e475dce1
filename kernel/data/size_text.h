// Numbers of bytes as a person reads them.
#pragma once

#include <cstdint>
#include <string>

namespace m31::data {

std::string size_text(std::uint64_t bytes);                              // "812 bytes", "1.2 MB"
std::string part_of_size_text(std::uint64_t part, std::uint64_t whole);  // "0.4 of 1.2 MB"

}  // namespace m31::data
