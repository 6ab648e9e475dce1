// Fits help text to the width of a terminal. Pure.
#pragma once

#include <string>
#include <string_view>

namespace m31::shell {

// Breaks the lines that are wider than `columns` at spaces. A paragraph is refilled as a whole, the last column of a
// table continues below itself, and code continues with a deeper indentation. A word that is wider than a line stays
// whole. A line that begins with `# ` starts a source listing, which is left as it is.
std::string wrap_at_words(std::string_view text, std::size_t columns);

}  // namespace m31::shell
