// What begins with a character that has no meaning here, and one in JavaScript, R or the shell.
#include "kernel/syntax/lexer_core.h"

namespace m31::syntax {

// `a ${x}`
bool Lexer::foreign_template() {
  const std::size_t closer = peek() == '`' ? text_.find_first_of("`\n", at_ + 1) : text_.npos;
  if (closer == text_.npos || text_[closer] != '`') return false;
  const std::uint32_t begin = at_++;
  std::string right = "\"";
  for (unsigned depth = 0; at_ < closer; ++at_) {
    if (depth == 0 && peek() == '$' && peek(1) == '{') {
      right += "\\(";
      ++depth, ++at_;
    } else if (depth > 0) {
      depth += (peek() == '{') - (peek() == '}');
      right += depth ? peek() : ')';
    } else {
      right.append(peek() == '"' ? "\\" : "") += peek();
    }
  }
  ++at_;
  right += '"';
  error(begin, at_, "strings use quotes, not backticks", "write `" + right + "`", {{{begin, at_}, right}});
  push(Tok::string, begin);
  return true;
}

// row$name, $name, $HOME, $1, $(command)
bool Lexer::foreign_dollar() {
  if (peek() != '$') return false;
  const std::uint32_t begin = at_;
  std::uint32_t end = begin + 1;
  while (end < size_ && is_name_char(text_[end])) ++end;
  std::string right(slice(begin + 1, end));
  if (const std::size_t closer = peek(1) == '(' ? text_.find_first_of("()\"\n", begin + 2) : text_.npos;
      closer != text_.npos && text_[closer] == ')') {
    end = static_cast<std::uint32_t>(closer) + 1;
    right = "sh(r\"" + std::string(slice(begin + 2, end - 1)) + "\").trim()";
  } else if (right.empty()) {
    return false;
  } else if (begin > 0 && (is_name_char(text_[begin - 1]) || text_[begin - 1] == ']' || text_[begin - 1] == ')')) {
    right.insert(0, ".");
  } else if (right.size() == 1 && right[0] >= '1' && right[0] <= '9') {
    right = "sys.args()[" + std::to_string(right[0] - '1') + "]";
  } else if (right[0] >= 'A' && right[0] <= 'Z') {
    right = "host.env(\"" + right + "\")";
  }
  at_ = end;
  error(begin, begin + 1, "the character `$` has no meaning here", "write `" + right + "`", {{{begin, end}, right}});
  push(Tok::bad, begin);
  return true;
}

// Haskell's `\x y -> ..` and R's `\(x, y) ..`
bool Lexer::foreign_backslash() {
  if (peek() != '\\') return false;
  const std::uint32_t begin = at_;
  const bool has_parentheses = peek(1) == '(';
  std::uint32_t end = begin + 1 + has_parentheses;
  std::string names;
  for (; end < size_ && (is_name_char(text_[end]) || text_[end] == ' ' || text_[end] == ','); ++end)
    if (is_name_char(text_[end])) (names += !names.empty() && !is_name_char(text_[end - 1]) ? ", " : "") += text_[end];
  if (names.empty() || (has_parentheses && text_.substr(end++, 1) != ")")) return false;
  const std::size_t arrow = std::min(text_.find_first_not_of(' ', end), text_.size());
  if (text_.substr(arrow, 2) == "->" || text_.substr(arrow, 2) == "=>")
    end = static_cast<std::uint32_t>(arrow) + 2;
  else if (!has_parentheses)
    return false;
  const std::string right = (names.contains(',') ? "(" + names + ")" : names) + " =>";
  at_ = end;
  error(begin, end, "a backslash does not start a function", "an anonymous function is written `" + right + " ..`",
        {{{begin, end}, right}});
  push(Tok::bad, begin);
  return true;
}

}  // namespace m31::syntax
