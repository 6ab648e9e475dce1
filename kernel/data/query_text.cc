#include "kernel/data/query_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/strings.h"

namespace m31::data {

std::string percent_encoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte < 0x80 && std::isalnum(byte)) || c == '-' || c == '.' || c == '_' || c == '~' || kept.contains(c))
      encoded += c;
    else
      append_percent_escape(byte, encoded);
  }
  return encoded;
}

std::string as_uri_path(std::string_view path) {
  std::string encoded;
  for (const char c : path) encoded += c == '%' ? "%25" : c == '?' ? "%3F" : std::string(1, c);
  return encoded;
}

bool equal_in_any_case(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

QueryPairs read_query_pairs(std::string_view query) {
  QueryPairs pairs;
  while (!query.empty()) {
    std::string pair(take_part(query, '&'));
    if (pair.empty()) continue;
    std::ranges::replace(pair, '+', ' ');
    const std::size_t sign = std::min(pair.find('='), pair.size());
    const std::string_view whole = pair;
    pairs.push_back(
        {percent_decoded(whole.substr(0, sign)), percent_decoded(whole.substr(std::min(sign + 1, pair.size())))});
  }
  return pairs;
}

std::string query_text(const QueryPairs& pairs) {
  std::string text;
  for (const auto& [name, value] : pairs)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", percent_encoded(name), percent_encoded(value));
  return text;
}

}  // namespace m31::data
