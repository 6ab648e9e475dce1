// A regular expression as a program that can be stopped between any two characters of a text: for searches that are too hard for RE2's
// automata (regex_search.h), which would be one long step.
//
// The program is that of Pike's virtual machine (Russ Cox, "Regular Expression Matching: the Virtual Machine Approach", 2009), over code
// points. Parts of a pattern that stand for one character (`x`, `.`, `[^a-z]`, `\pL`) are not read here: RE2 is asked about each character
// once. So are patterns checked by RE2 before, and what is read here is known to be well-formed.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace m31::words {

// The characters that a part of a pattern stands for. Used by one thread at a time.
class RegexClass {
 public:
  explicit RegexClass(std::shared_ptr<const re2::RE2> one);
  bool has(char32_t cp) { return cp < 0x80 ? ascii_[cp] : has_beyond(cp); }

 private:
  struct Known {
    char32_t cp = 0;
    bool is_in = false;
  };
  bool has_beyond(char32_t cp);
  bool ask(char32_t cp) const;

  std::shared_ptr<const re2::RE2> one_;
  std::bitset<0x80> ascii_;
  std::array<Known, 256> known_;      // by the last byte of the code point
};

struct RegexStep {
  enum class Kind : std::uint8_t {
    character,       // the code point x
    one,             // of the class x
    fork,            // to x, and if that leads nowhere to y: distances from here
    go,              // to x
    mark,            // the position is slot x: a group begins (even) or ends
    text_begin, text_end, line_begin, line_end, word_edge, no_word_edge,
    match,
  } kind;
  std::int32_t x = 0, y = 0;
};

struct RegexProgram {
  std::vector<RegexStep> steps;
  std::vector<std::unique_ptr<RegexClass>> classes;
};

// Null: the pattern has a \C, parentheses a thousand deep, hundreds of classes, or repeats too much. REQUIRES: RE2 takes it.
std::unique_ptr<RegexProgram> make_regex_program(std::string_view pattern);

}  // namespace m31::words
