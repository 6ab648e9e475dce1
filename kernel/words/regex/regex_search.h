// Searches for a regular expression with RE2, which cannot be interrupted, and therefore limits how long that may take.
//
// RE2's automata read a megabyte in a millisecond or two. For some patterns, such as `a.{20}c`, they grow without end. RE2 then falls
// back on a method whose time is the size of the pattern times the length of the text, as it does to find the groups of a match.
#pragma once

// StringPiece is a class in some versions of RE2 and an alias in others, so it cannot be declared here.
#include <re2/stringpiece.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace m31::words {

struct Regex;

// This limits the instructions of a pattern times the bytes that the slow method has to read.
inline constexpr std::size_t regex_work_max = std::size_t{1} << 28;

enum class RegexFound : std::uint8_t { yes, no, too_hard };

// Finds the next match at or after `at`, and as many of its groups as there is room for. `^` and `\b` see the text before `at`. If the
// search may have been slow, its time is added to `worked`, as a byte for each nanosecond.
RegexFound search_regex(const Regex& regex, std::string_view text, std::size_t at, std::span<re2::StringPiece> groups, std::size_t& worked);

}  // namespace m31::words
