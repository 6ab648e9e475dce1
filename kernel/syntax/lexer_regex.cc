// The regular expression literals of JavaScript. They are recognised here rather than in the parser, because their
// quotes, brackets and backslashes would otherwise cause errors of their own.
#include <algorithm>

#include "kernel/syntax/lexer_core.h"

namespace m31::syntax {

// `/[a-z]+/g` in a place where a value must begin, so that it cannot be a division.
bool Lexer::foreign_regex() {
  constexpr Tok before_value[] = {Tok::open_paren, Tok::open_square,  Tok::comma,    Tok::assign,    Tok::colon,
                                  Tok::fat_arrow,  Tok::word_return_, Tok::word_if_, Tok::word_not_, Tok::foreign_not};
  constexpr std::size_t literal_bytes_max = 500, errors_max = 100;
  if (out_.tokens.empty() || std::ranges::count(before_value, out_.tokens.back().kind) == 0 ||
      out_.diagnostics.size() >= errors_max)
    return false;
  std::string_view line = text_.substr(at_ + 1, literal_bytes_max);
  line = line.substr(0, line.find('\n'));
  // `(/)` is the operator as a value, and the others are comments of other languages.
  const std::size_t first = line.find_first_not_of(" \t");
  if (first == line.npos || line[first] == ')' || line[first] == '#' || line[0] == '/' || line[0] == '*') return false;
  std::string pattern;
  std::size_t at = 0;
  for (bool in_class = false; at < line.size() && (in_class || line[at] != '/'); ++at) {
    if (line[at] == '[' || line[at] == ']') in_class = line[at] == '[';
    if (line[at] == '\\' && at + 1 < line.size()) {
      ++at;
      if (line[at] != '/' && line[at] != '"') pattern += '\\';
    }
    pattern += line[at] == '"' ? "\\x22" : line.substr(at, 1);
  }
  if (at == line.size()) return false;
  std::string flags;
  for (++at; at < line.size() && is_name_char(line[at]); ++at) {
    if (!std::string_view("gimsuy").contains(line[at])) return false;
    if (std::string_view("ims").contains(line[at])) flags += line[at];
  }
  const std::uint32_t begin = at_;
  at_ += static_cast<std::uint32_t>(at) + 1;
  std::string ours = "re(r\"" + (flags.empty() ? "" : "(?" + flags + ")") + pattern + "\")";
  const std::string advice = text_.substr(at_).starts_with(".test(")
                                 ? "write `matches(s, " + ours + ")` to test the string `s`"
                                 : "write `" + ours + "`";
  error(begin, at_, "M31 has no regular expression literals", advice, {{{begin, at_}, std::move(ours)}});
  push(Tok::string, begin);
  return true;
}

}  // namespace m31::syntax
