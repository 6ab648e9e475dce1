// Random numbers, from a generator of the calling thread that the kernel seeds. Not for keys.
#pragma once

#include <cstdint>

namespace m31::runtime {

std::uint64_t random_word();
std::uint64_t random_below(std::uint64_t end);  // REQUIRES: end > 0
double random_fraction();                       // from 0 up to 1

}  // namespace m31::runtime
