#include "kernel/checker/advice.h"

#include <algorithm>
#include <utility>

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
    if (d < best || (d == best && (found.empty() || each < found))) {
      if (d >= 2 * name.size()) continue;
      best = d;
      found = each;
    }
  }
  return found;
}

namespace {

// What the words of other languages are called here.
constexpr std::pair<std::string_view, std::string_view> synonyms[] = {
    {"length", "len"},      {"lenght", "len"},     {"size", "len"},         {"println", "print"},   {"printf", "print"},
    {"puts", "print"},      {"echo", "print"},     {"log", "print"},        {"str", "show"},        {"toString", "show"},
    {"to_s", "show"},       {"to_string", "show"}, {"repr", "show"},        {"reduce", "fold"},     {"foldl", "fold"},
    {"forEach", "each"},    {"foreach", "each"},   {"push", "append"},      {"add", "append"},      {"strip", "trim"},
    {"toUpper", "upper"},   {"toLower", "lower"},  {"toUpperCase", "upper"}, {"toLowerCase", "lower"}, {"uppercase", "upper"},
    {"lowercase", "lower"}, {"upcase", "upper"},   {"downcase", "lower"},   {"indexOf", "find"},    {"includes", "contains"},
    {"include", "contains"}, {"has", "contains"},  {"has_key", "contains"}, {"hasKey", "contains"}, {"containsKey", "contains"},
    {"startswith", "startsWith"}, {"endswith", "endsWith"}, {"starts_with", "startsWith"}, {"ends_with", "endsWith"},
    {"sorted", "sort"},     {"reversed", "reverse"}, {"unique", "uniq"},    {"distinct", "uniq"},   {"set", "Set"},
    {"dict", "toMap"},      {"group_by", "groupBy"}, {"group", "groupBy"}, {"sort_by", "sortBy"}, {"flat_map", "flatMap"}, {"items", "pairs"},
    {"entries", "pairs"},   {"average", "mean"},   {"avg", "mean"},         {"head", "take"},         {"limit", "take"},     {"tail", "last"},
    {"where", "filter"},    {"order", "sortBy"},   {"orderBy", "sortBy"},   {"order_by", "sortBy"},      {"select", "filter"},
    {"collect", "list"},    {"toList", "list"},    {"to_list", "list"},     {"tuple", "list"},      {"slice", "take"},
    {"float", "toFloat"},   {"to_i", "int"},       {"to_f", "toFloat"},
    {"true", "True"},     {"false", "False"},     {"undefined", "None"},
    {"pass", "None"},       {"Nothing", "None"},   {"reverse", "descending"}, {"desc", "descending"},
    {"nchar", "len"},       {"nrow", "len"},       {"strlen", "len"},       {"rev", "reverse"},     {"sd", "stdev"},
    {"sapply", "map"},      {"lapply", "map"},     {"toFixed", "fixed"},    {"some", "any"},        {"every", "all"},
    {"sep", "separator"},   {"delim", "separator"}, {"delimiter", "separator"}, {"skiprows", "skip"},
};

constexpr std::string_view about_formats = "use string interpolation: `\"a \\(x)\"`; format values with `fixed(x, 2)` or `padLeft(x, 8)`";
constexpr std::string_view about_matches = "use `matches(s, pattern)` to test for a match, or `groups` and `findAll` to get the matched text";

// Names of other languages that stand for no name here: what is done instead.
constexpr std::pair<std::string_view, std::string_view> elsewhere[] = {
    {"Date", "use the type `time.Date` for a date"}, {"Day", "use the type `time.Date` for a date"},
    {"Time", "use the type `time.Time` for a point in time"}, {"DateTime", "use the type `time.Time` for a point in time"},
    {"self", "declare the receiver as a parameter: `fn f(p: Point): p.x`, which can be called as `p.f()`"},
    {"this", "declare the receiver as a parameter: `fn f(p: Point): p.x`, which can be called as `p.f()`"},
    {"console", "write `print(..)`"},
    {"System", "write `print(..)`"},
    {"IO", "write `print(..)`"},
    {"math", "math functions need no prefix: `sqrt(x)`, `sin(x)`; constants are written like `Float.PI`"},
    {"Math", "math functions need no prefix: `sqrt(x)`, `sin(x)`; constants are written like `Float.PI`"},
    {"Enum", "collection functions need no prefix: `xs | map(f)`"},
    {"os", "use the capabilities `sh(..)`, `host`, `fs` and `sys` to access the system, and the module `path` for paths"},
    {"re", "create a regular expression with `re(..)`, and pass it to `matches`, `findAll` or `replace`"},
    {"open", "read a local file with `files(\"name\")`, or read standard input with `stdin`"},
    {"isinstance", "to test the type of a value, use `match x:` with arms such as `_: Int => ..`"},
    {"typeof", "use `reflect(x).type` to get the type of a value, or `:type x` to show it"},
    {"input", "use `ask(\"question\")` to prompt for a line, or `for line in stdin: ..` to read all input lines"},
    {"end", "blocks are delimited by indentation and need no `end`"},
    {"then", "start the block with `:`"},
    {"lambda", "an anonymous function is written `x => ..`"},
    {"_", "an anonymous function is written `x => ..`"},
    {"format", about_formats},
    {"sprintf", about_formats},
    {"match", about_matches},
    {"search", about_matches},
    {"quit", "use `shell.exit(status)` to end the session, or `:quit` at a prompt"},
    {"ls", "use `host.list(\"*\")` for local files, `fs.ls()` for stored files, or `sh(\"ls\")` to run the program"},
    {"cat", "use `files(\"name\")` to read the lines of a file, or `sh(\"cat name\")` to run the program"},
    {"grep", "use `xs | matches(r\"..\")` to keep the lines that match, or `sh(\"grep ..\")` to run the program"},
    {"pwd", "write `host.folder()`"},
    {"cd", "use an absolute path, or one relative to the directory that `host.folder()` returns"},
};

}  // namespace

std::string advice_for_empty(const Type* type) {
  const char* typed = type->kind == TypeKind::map ? "Map[String, Int] = [:]" : is_set(type) ? "Set[Int] = Set()" : "List[Int] = []";
  return std::string("declare the type where the value is created: `x: ") + typed + "`";
}

std::string_view advice_for_foreign(std::string_view name) {
  const auto* found = std::ranges::find(elsewhere, name, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(elsewhere) ? std::string_view() : found->second;
}

std::string known_name_like(std::string_view name, const std::vector<std::string>& candidates) {
  for (const auto& [theirs, ours] : synonyms)
    if (theirs == name && std::find(candidates.begin(), candidates.end(), ours) != candidates.end()) return std::string(ours);
  return nearest(name, candidates);
}

}  // namespace m31::types
