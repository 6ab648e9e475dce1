// Compiled regular expressions: RE2, whose time is linear in the text whatever the pattern, and whose memory is bounded.
// A pattern is compiled once and kept among the last few of its thread: compiling is pure, so nobody can tell.
//
// Syntax as RE2 has it (no back references, no look-around), UTF-8; bytes that are ill-formed match nothing but \C.
#pragma once

#include <re2/re2.h>

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "kernel/words/regex/simple_pattern.h"

namespace m31::words {

inline constexpr std::size_t pattern_bytes_max = 64 << 10;
inline constexpr std::size_t pattern_memory_bytes_max = 8 << 20;   // of one compiled pattern with its automata
inline constexpr std::size_t patterns_kept_max = 16;               // in a thread
inline constexpr std::size_t regex_text_bytes_max = std::size_t{256} << 20;   // half a second, when RE2's automata look through it at once

struct Regex : re2::RE2 {
  using RE2::RE2;
  const std::optional<SimplePattern> simple = SimplePattern::of(*this);
};

// The pattern, or why it is none. What it points to lives as long as the pointer.
std::expected<std::shared_ptr<const Regex>, std::string> compiled(std::string_view pattern);
// Returns a pattern that matches in a text of many lines wherever this one matches in one of them, or else null.
std::unique_ptr<const Regex> for_many_lines(const Regex& regex);

}  // namespace m31::words
