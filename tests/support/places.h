// Where this checkout and its build are: for tests that read files of the repository or start its programs.
#pragma once

#include <string>
#include <string_view>

namespace m31::tests {

std::string source_path(std::string_view below);   // "tests/lang" in the checkout
std::string build_path(std::string_view below);    // "m31sh" in its build; "": the folder

}  // namespace m31::tests
