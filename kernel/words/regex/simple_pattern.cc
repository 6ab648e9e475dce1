#include "kernel/words/regex/simple_pattern.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>

namespace m31::words {
namespace {

constexpr int ascii_characters = 128;

bool is_ascii_byte(char byte) { return static_cast<unsigned char>(byte) < ascii_characters; }

// Returns an empty string if the pattern has an operator.
std::string literal_in(std::string_view pattern) {
  std::string literal;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (std::string_view("^$.|?*+()[]{}").contains(pattern[i])) return {};
    if (pattern[i] == '\\') {
      ++i;
      if (i == pattern.size() || !is_ascii_byte(pattern[i]) || std::isalnum(pattern[i])) return {};
    }
    literal += pattern[i];
  }
  return literal;
}

bool is_ascii_class(std::string_view pattern) {
  if (pattern == "\\d" || pattern == "\\s" || pattern == "\\w") return true;
  return pattern.starts_with('[') && pattern.find_first_of("[]^\\", 1) == pattern.size() - 1 &&
         std::ranges::all_of(pattern, is_ascii_byte);
}

}  // namespace

std::optional<SimplePattern> SimplePattern::of(const re2::RE2& regex) {
  if (!regex.ok()) return std::nullopt;
  std::string_view pattern = regex.pattern();
  SimplePattern simple;
  simple.literal_ = literal_in(pattern);
  if (!simple.literal_.empty()) return simple;
  simple.is_repeated_ = pattern.ends_with('+');
  if (simple.is_repeated_) pattern.remove_suffix(1);
  if (!is_ascii_class(pattern)) return std::nullopt;
  for (int code = 0; code < ascii_characters; ++code)
    simple.members_[code] = re2::RE2::FullMatch(std::string(1, static_cast<char>(code)), regex);
  return simple;
}

std::string_view SimplePattern::begin_in(std::string_view text) const {
  if (!literal_.empty()) {
    const std::size_t at = literal_.size() == 1 ? text.find(literal_[0]) : text.find(literal_);
    return at == std::string_view::npos ? std::string_view() : text.substr(at, literal_.size());
  }
  const char* const begin = std::ranges::find_if(text, [&](unsigned char byte) { return members_[byte]; });
  return {begin, begin == text.end() ? begin : begin + 1};
}

std::string_view SimplePattern::find_in(std::string_view text) const {
  const std::string_view found = begin_in(text);
  if (!is_repeated_) return found;
  return {found.begin(), std::find_if(found.end(), text.end(), [&](unsigned char byte) { return !members_[byte]; })};
}

}  // namespace m31::words
