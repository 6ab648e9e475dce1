// Random programs for what machine code has in line: numbers at their limits, more live variables than registers,
// records in lists with other operations between their uses, calls, closures, globals, errors that are caught or not.
#pragma once

#include <random>
#include <string>

namespace m31::test {

extern const char* const jit_prelude;  // the cell that they all need
std::string generate_for_jit(std::mt19937_64& random);

}  // namespace m31::test
