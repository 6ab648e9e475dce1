// guess_layout: the layout of time.parseAs that an error message suggests for a string.
#include <algorithm>
#include <cctype>
#include <vector>

#include "kernel/data/moment_spelling.h"

namespace m31::data {
namespace {

// A run of digits, a run of letters, or one other byte.
struct LayoutToken {
  std::string_view text;
  std::string_view directive;  // It is empty for what stays literal.

  bool is_number() const { return text[0] >= '0' && text[0] <= '9'; }
  bool is_free_number(std::size_t digits_max) const {
    return is_number() && directive.empty() && text.size() <= digits_max;
  }
  int value() const { return std::stoi(std::string(text)); }
};
using LayoutTokens = std::vector<LayoutToken>;

LayoutTokens layout_tokens(std::string_view text) {
  const auto kind = [](unsigned char c) { return std::isdigit(c) ? 1 : std::isalpha(c) ? 2 : 0; };
  LayoutTokens tokens;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    end = at + 1;
    while (kind(text[at]) != 0 && end < text.size() && kind(text[end]) == kind(text[at])) ++end;
    tokens.push_back({text.substr(at, end - at)});
  }
  return tokens;
}

// Marks what follows the hour at `at`, and returns the index after it.
std::size_t mark_clock(LayoutTokens& tokens, std::size_t at) {
  const auto follows = [&](std::string_view marks, std::size_t digits_max) {
    return at + 2 < tokens.size() && marks.contains(tokens[at + 1].text) && tokens[at + 2].is_free_number(digits_max);
  };
  for (const std::string_view part : {"%M", "%S"})
    if (follows(":", 2)) tokens[at += 2].directive = part;
  if (tokens[at].directive == "%S" && follows(".,", 9)) tokens[at += 2].directive = "%f";
  return at + 1;
}

void mark_time(LayoutTokens& tokens) {
  std::size_t hour = 0;
  while (hour + 2 < tokens.size() && !(tokens[hour].is_free_number(2) && tokens[hour + 1].text == ":")) ++hour;
  if (hour + 2 >= tokens.size()) return;
  tokens[hour].directive = "%H";
  for (std::size_t i = mark_clock(tokens, hour); i < tokens.size(); ++i) {
    const std::string_view text = tokens[i].text;
    if (text == "AM" || text == "PM" || text == "am" || text == "pm") {
      tokens[hour].directive = "%I";
      tokens[i].directive = "%p";
    } else if ((text == "+" || text == "-") && i + 1 < tokens.size() && tokens[i + 1].is_free_number(4)) {
      const bool has_colon = i + 3 < tokens.size() && tokens[i + 2].text == ":";
      tokens[i].directive = "%z";
      tokens.erase(tokens.begin() + i + 1, tokens.begin() + i + (has_colon ? 4 : 2));
    } else if (text == "Z") {
      tokens[i].directive = "%z";
    } else if (text.size() >= 3 && std::ranges::all_of(text, [](char c) { return c >= 'A' && c <= 'Z'; })) {
      tokens[i].directive = "%Z";
    } else if (text != " ") {
      return;
    }
  }
}

// Returns false if the numbers that are left are not a date.
bool mark_date(LayoutTokens& tokens) {
  std::vector<LayoutToken*> small;
  bool has_month = false, has_year = false, is_year_first = false;
  for (LayoutToken& token : tokens) {
    if (!token.directive.empty()) continue;
    const std::size_t size = token.text.size();
    if (month_number(token.text) != 0) {
      token.directive = size == 3 ? "%b" : "%B";
      has_month = true;
    } else if (weekday_number(token.text) != 0) {
      token.directive = size == 3 ? "%a" : "%A";
    } else if (token.is_free_number(2)) {
      small.push_back(&token);
    } else if (token.is_number()) {
      token.directive = size == 4 ? "%Y" : size == 8 ? "%Y%m%d" : size == 10 ? "%s" : size == 14 ? "%Y%m%d%H%M%S" : "";
      if (token.directive.empty() || std::exchange(has_year, true)) return false;
      is_year_first = small.empty();
    }
  }
  if (!has_year && small.size() == (has_month ? 2 : 3)) {
    small.back()->directive = "%y";
    small.pop_back();
    has_year = true;
  }
  if (!has_year || small.size() > (has_month ? 1 : 2)) return false;
  if (small.empty()) return true;
  if (small.size() == 1) {
    small[0]->directive = has_month ? "%d" : "%m";
    return small[0]->value() <= (has_month ? 31 : 12);
  }
  if (is_year_first || small[1]->value() > 12) std::swap(small[0], small[1]);
  small[0]->directive = "%d";
  small[1]->directive = "%m";
  return small[0]->value() <= 31 && small[1]->value() <= 12;
}

}  // namespace

std::string guess_layout(std::string_view text) {
  if (text.size() > 80 || text.find_first_of("\"\\") != std::string_view::npos) return {};
  LayoutTokens tokens = layout_tokens(text);
  mark_time(tokens);
  if (!mark_date(tokens)) return {};
  std::string layout;
  for (const LayoutToken& token : tokens)
    layout += !token.directive.empty() ? token.directive : token.text == "%" ? "%%" : token.text;
  return layout;
}

}  // namespace m31::data
