// Changes the bytes of a state (kernel/vm/serial_form.h) in ways that often keep them well formed.
#pragma once

#include <random>
#include <string>

namespace m31::test {

// `other` is another state of the same program, from which parts may be taken.
std::string forge(const std::string& state, const std::string& other, std::mt19937_64& random);

}  // namespace m31::test
