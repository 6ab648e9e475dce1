#include "kernel/checker/advice.h"

#include <algorithm>
#include <utility>

#include "kernel/checker/advice/habits.h"

namespace m31::types {
namespace {

char fold(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

// Damerau-Levenshtein (optimal string alignment), in halves of an edit. A change of case costs one half.
unsigned distance(std::string_view a, std::string_view b, unsigned limit) {
  if (a.size() > b.size() + limit || b.size() > a.size() + limit) return limit + 1;
  std::vector<unsigned> before2, before(b.size() + 1), row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) before[j] = static_cast<unsigned>(2 * j);
  for (std::size_t i = 1; i <= a.size(); ++i) {
    row[0] = static_cast<unsigned>(2 * i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      unsigned change = a[i - 1] == b[j - 1] ? 0u : fold(a[i - 1]) == fold(b[j - 1]) ? 1u : 2u;
      row[j] = std::min({before[j] + 2, row[j - 1] + 2, before[j - 1] + change});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) row[j] = std::min(row[j], before2[j - 2] + 2);
    }
    before2 = before;
    before = row;
  }
  return before[b.size()];
}

}  // namespace

std::string nearest(std::string_view name, const std::vector<std::string>& candidates) {
  unsigned best = static_cast<unsigned>(name.size() <= 2 ? 2 : name.size() <= 5 ? 3 : 5);
  std::string found;
  for (const std::string& each : candidates) {
    if (each == name || each.empty()) continue;
    unsigned d = distance(name, each, best);
    // A letter is more often left out than mistyped.
    if (d < best || (d == best && (found.empty() || std::pair(each.size() <= name.size(), each) < std::pair(found.size() <= name.size(), found)))) {
      if (d >= 2 * name.size()) continue;
      best = d;
      found = each;
    }
  }
  return found;
}

std::string advice_for_empty(const Type* type) {
  const char* typed = type->kind == TypeKind::map ? "Map[String, Int] = [:]" : is_set(type) ? "Set[Int] = Set()" : "List[Int] = []";
  return std::string("declare the type where the value is created: `x: ") + typed + "`";
}

std::string advice_for_print(std::string_view parameter) {
  if (parameter == "file") return "`eprint(x)` prints to standard error, and `host.write(path, text)` writes a file";
  if (parameter == "end") return "`stdout(text)` prints a string without a line break";
  if (parameter == "sep") return "join the values first: `print([a, b] | map(display) | join(\", \"))`";
  return "delete it: `print` always separates its values with a space and ends the line";
}

std::string name_with_same_meaning(std::string_view name, const std::vector<std::string>& candidates) {
  for (const std::string_view ours : synonyms_of(name))
    if (ours != name && std::ranges::count(candidates, ours)) return std::string(ours);
  for (const std::string& each : candidates)
    if (each != name && is_spelled_alike(each, name)) return each;
  return {};
}

std::string known_name_like(std::string_view name, const std::vector<std::string>& candidates) {
  const std::string same = name_with_same_meaning(name, candidates);
  return same.empty() ? nearest(name, candidates) : same;
}

}  // namespace m31::types
