// The query of a URI, `a=1&b=x%20y`, and percent-encoding. It is pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::data {

inline void append_percent_escape(unsigned char byte, std::string& to) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  to += {'%', digits[byte >> 4], digits[byte & 15]};
}
// Encodes every byte but letters, digits, `-._~` and those in `kept`.
std::string percent_encoded(std::string_view text, std::string_view kept = {});
// Encodes only what `net.get` would take for something else, so that names stay readable.
std::string as_uri_path(std::string_view path);

// Only ASCII letters are compared without their case.
bool equal_in_any_case(std::string_view a, std::string_view b);

struct QueryPair {
  std::string name, value;
};
using QueryPairs = std::vector<QueryPair>;
// Here `+` stands for a blank, as forms send it.
QueryPairs read_query_pairs(std::string_view query);
std::string query_text(const QueryPairs& pairs);

}  // namespace m31::data
