#include "runtime/base/addresses/command_words.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "runtime/base/addresses/address.h"

namespace m31::runtime {

std::expected<std::vector<std::string>, std::string> split_words(std::string_view line) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    if (!quote && std::isspace(static_cast<unsigned char>(c))) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    const bool has_next = at + 1 < line.size();
    if (quote ? c == quote : c == '\'' || c == '"')
      quote = quote ? '\0' : c;
    else if (c == '\\' && has_next && (!quote || (quote == '"' && std::string_view("\"\\$`").contains(line[at + 1]))))
      words.back() += line[++at];
    else
      words.back() += c;
  }
  if (quote) return std::unexpected("a quote is not closed in `" + printable(line) + "`: add the missing " + quote);
  return words;
}

std::string quoted_words(const std::vector<std::string>& words) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || std::string_view("-_./:=,@%+").contains(c);
  };
  std::string line;
  for (const std::string& word : words) {
    if (!line.empty()) line += ' ';
    const std::string_view quote = !word.empty() && std::ranges::all_of(word, is_plain) ? "" : "'";
    line += quote;
    for (const char c : word) line += c == '\'' ? "'\\''" : std::string(1, c);
    line += quote;
  }
  return line;
}

}  // namespace m31::runtime
