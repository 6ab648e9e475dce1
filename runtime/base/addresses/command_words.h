// A command line as a list of words. Quotes and backslashes work as in a POSIX shell, but nothing is expanded.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

std::expected<std::vector<std::string>, std::string> split_words(std::string_view line);
// Returns a line that split_words, or a shell, reads as these words.
std::string quoted_words(const std::vector<std::string>& words);

}  // namespace m31::runtime
