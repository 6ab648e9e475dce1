#include "kernel/data/column_names.h"

#include <unordered_map>
#include <unordered_set>

namespace m31::data {

void make_names_distinct(std::vector<std::string>& names, bool ignores_case) {
  // SQLite and DuckDB ignore the case of ASCII letters only.
  const auto key_of = [ignores_case](std::string name) {
    for (char& c : name)
      if (ignores_case && c >= 'A' && c <= 'Z') c = static_cast<char>(c | 0x20);
    return name;
  };
  std::unordered_set<std::string> taken;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i].empty()) names[i] = "column " + std::to_string(i + 1);
    taken.insert(key_of(names[i]));
  }
  if (taken.size() == names.size()) return;
  std::unordered_map<std::string, unsigned> last_numbers;
  for (std::string& name : names) {
    unsigned& number = last_numbers[key_of(name)];
    if (++number == 1) continue;
    while (!taken.insert(key_of(name + std::to_string(number))).second) ++number;
    name += std::to_string(number);
  }
}

std::string sql_quoted(std::string_view text, char quote) {
  std::string made(1, quote);
  for (const char c : text) made.append(c == quote ? 2 : 1, c);
  return made + quote;
}

}  // namespace m31::data
