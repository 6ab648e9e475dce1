#include "kernel/words/regex/regex_syntax.h"

#include <algorithm>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

std::size_t first_character_size(std::string_view text) {
  return text.empty() ? 0 : decode(text.data(), text.data() + text.size()).size;
}

// Returns the size up to and including the first `end`, or the whole size if there is none.
std::size_t size_through(std::string_view text, std::string_view end) {
  const std::size_t at = text.find(end);
  return at == text.npos ? text.size() : at + end.size();
}

std::size_t escape_size(std::string_view text) {
  if (text.size() <= 2) return text.size();
  const char letter = text[1];
  if (letter == 'x' || letter == 'p' || letter == 'P') {
    if (text[2] == '{') return size_through(text, "}");
    return letter == 'x' ? std::min<std::size_t>(4, text.size()) : 2 + first_character_size(text.substr(2));
  }
  const std::size_t octal_end =
      std::min(text.substr(0, 4).find_first_not_of("01234567", 1), std::min<std::size_t>(4, text.size()));
  return std::max(octal_end, 1 + first_character_size(text.substr(1)));
}

std::size_t character_or_escape_size(std::string_view text) {
  return text.starts_with('\\') ? escape_size(text) : first_character_size(text);
}

// An item of a class is a named class such as `[:alpha:]` or `\d`, a range, or one character.
std::size_t class_item_size(std::string_view text) {
  if (const std::size_t end = text.starts_with("[:") ? text.find(":]", 2) : text.npos; end != text.npos) return end + 2;
  const std::size_t size = character_or_escape_size(text);
  const bool is_named = size > 1 && text[0] == '\\' && std::string_view("dDsSwWpP").contains(text[1]);
  const std::string_view rest = text.substr(size);
  if (is_named || !rest.starts_with('-') || rest.starts_with("-]")) return size;
  return size + 1 + character_or_escape_size(rest.substr(1));
}

std::size_t class_size(std::string_view text) {
  // A `]` in the first position is a member of the class.
  const std::size_t first = text.starts_with("[^") ? 2 : 1;
  std::size_t at = first;
  while (at < text.size() && (at == first || text[at] != ']')) at += class_item_size(text.substr(at));
  return std::min(at + 1, text.size());
}

}  // namespace

std::string separate_alternatives(std::string_view pattern) {
  // Only a class or a flag can describe a letter in both cases.
  if (!pattern.contains('|') || (!pattern.contains('[') && !pattern.contains("(?"))) return std::string(pattern);
  std::string separated;
  while (!pattern.empty()) {
    std::size_t size = 1;
    if (pattern.starts_with("\\Q"))
      size = size_through(pattern, "\\E");
    else if (pattern[0] == '\\')
      size = escape_size(pattern);
    else if (pattern[0] == '[')
      size = class_size(pattern);
    else if (pattern[0] == '|')
      separated += "(?:)";
    separated += pattern.substr(0, size);
    pattern.remove_prefix(size);
  }
  return separated;
}

}  // namespace m31::words
