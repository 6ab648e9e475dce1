// The little that M31 itself has to know about RE2's syntax: where escapes and character classes end. It accepts
// any string, including a pattern that RE2 will refuse.
#pragma once

#include <string>
#include <string_view>

namespace m31::words {

// Returns a pattern with the same meaning and the same groups, which avoids two bugs of RE2 2022-06-01.
//
// RE2 merges neighbouring alternatives of one character into a class, and gets the case wrong if one of them is a
// letter in both cases. It drops the second case if the class has the first already, so `[a-z]|[Aa]` and `a|(?i:a)` do
// not match "A". It also applies Unicode's case folding to a class of two ASCII letters, so `[Kk]|1` matches the Kelvin
// sign. An empty group at the end of each alternative but the last prevents the merging.
std::string separate_alternatives(std::string_view pattern);

}  // namespace m31::words
