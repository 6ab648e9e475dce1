#include "kernel/words/regex/simple_pattern.h"

#include <re2/filtered_re2.h>
#include <re2/re2.h>

#include <algorithm>
#include <bit>
#include <cctype>
#include <ranges>
#include <vector>

#include "kernel/words/text/byte_masks.h"

namespace m31::words {
namespace {

constexpr int ascii_characters = 128;

bool is_ascii_byte(char byte) { return static_cast<unsigned char>(byte) < ascii_characters; }

// K and S also have cases outside ASCII.
bool has_only_ascii_cases(std::string_view text) {
  return text.find_first_of("kKsS") == std::string_view::npos && std::ranges::all_of(text, is_ascii_byte);
}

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
  simple.literal_ = simple.other_case_ = literal_in(pattern);
  if (!simple.literal_.empty()) return simple;
  if (pattern.starts_with("(?i)") && has_only_ascii_cases(pattern)) return in_any_case(literal_in(pattern.substr(4)));
  simple.is_repeated_ = pattern.ends_with('+');
  if (simple.is_repeated_) pattern.remove_suffix(1);
  if (!is_ascii_class(pattern)) return std::nullopt;
  for (int code = 0; code < ascii_characters; ++code)
    simple.members_[code] = re2::RE2::FullMatch(std::string(1, static_cast<char>(code)), regex);
  return simple;
}

std::optional<SimplePattern> SimplePattern::in_any_case(std::string literal) {
  if (literal.empty()) return std::nullopt;
  SimplePattern simple;
  simple.literal_ = simple.other_case_ = std::move(literal);
  for (char& c : simple.other_case_) c = static_cast<char>(c ^ (std::isalpha(c) ? 'a' - 'A' : 0));
  return simple;
}

// RE2 finds texts in lower case, and says which sets of them allow a match.
std::optional<SimplePattern> SimplePattern::required_by(const re2::RE2& regex) {
  constexpr int text_bytes_min = 3, pattern_bytes_limit = 200;
  const std::string& pattern = regex.pattern();
  if (pattern.size() > pattern_bytes_limit || !std::ranges::all_of(pattern, is_ascii_byte)) return std::nullopt;
  re2::FilteredRE2 filter(text_bytes_min);
  if (int id = 0; filter.Add(pattern, regex.options(), &id) != re2::RE2::NoError) return std::nullopt;
  std::vector<std::string> texts;
  filter.Compile(&texts);
  const bool is_literal = !pattern.contains("(?") && !pattern.contains("\\x") && !pattern.contains("\\p");
  std::string longest;
  for (int i = 0; std::cmp_less(i, texts.size()); ++i) {
    if (texts[i].size() <= longest.size() || !std::ranges::all_of(texts[i], is_ascii_byte) ||
        !(is_literal || has_only_ascii_cases(texts[i])))
      continue;
    auto others = std::ranges::to<std::vector>(std::views::iota(0, static_cast<int>(texts.size())));
    std::erase(others, i);
    std::vector<int> possible;
    filter.AllPotentials(others, &possible);
    if (possible.empty()) longest = texts[i];
  }
  return in_any_case(std::move(longest));
}

// Few places have both the first and the last byte.
std::size_t SimplePattern::find_literal(std::string_view text) const {
  constexpr std::size_t step = 16;
  const std::size_t last = literal_.size() - 1;
  const auto is_at = [&](std::size_t at) {
    for (std::size_t i = 0; i <= last; ++i)
      if (text[at + i] != literal_[i] && text[at + i] != other_case_[i]) return false;
    return true;
  };
  const auto places_of = [&](std::size_t from, char one, char other) {
    return mask_of_equal_bytes(text.data() + from, one) | mask_of_equal_bytes(text.data() + from, other);
  };
  const char first_one = literal_[0], first_other = other_case_[0];
  const char last_one = literal_[last], last_other = other_case_[last];
  std::size_t at = 0;
  for (; at + last + step <= text.size(); at += step)
    for (unsigned found = places_of(at, first_one, first_other) & places_of(at + last, last_one, last_other);
         found != 0; found &= found - 1)
      if (is_at(at + std::countr_zero(found))) return at + std::countr_zero(found);
  for (; at + last < text.size(); ++at)
    if (is_at(at)) return at;
  return std::string_view::npos;
}

std::string_view SimplePattern::begin_in(std::string_view text) const {
  if (!literal_.empty()) {
    const std::size_t at =
        literal_.size() == 1 && literal_ == other_case_ ? text.find(literal_[0]) : find_literal(text);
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
