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

constexpr std::string_view about_formats = "a text takes values where they stand: `\"a \\(x)\"`; `fixed(x, 2)` and `padLeft(x, 8)` give them a form";
constexpr std::string_view about_matches = "`matches(s, pattern)` asks whether it does, `groups` and `findAll` give what it found";

// Names of other languages that stand for no name here: what is done instead.
constexpr std::pair<std::string_view, std::string_view> elsewhere[] = {
    {"Date", "the type of a day is `time.Date`"}, {"Day", "the type of a day is `time.Date`"},
    {"Time", "the type of a moment is `time.Time`"}, {"DateTime", "the type of a moment is `time.Time`"},
    {"self", "a function names what it works on: `fn f(p: Point): p.x`, called as `p.f()`"},
    {"this", "a function names what it works on: `fn f(p: Point): p.x`, called as `p.f()`"},
    {"console", "write `print(..)`"},
    {"System", "write `print(..)`"},
    {"IO", "write `print(..)`"},
    {"math", "its functions are always there: `sqrt(x)`, `sin(x)`; numbers like `Float.PI`"},
    {"Math", "its functions are always there: `sqrt(x)`, `sin(x)`; numbers like `Float.PI`"},
    {"Enum", "its functions are always there: `xs | map(f)`"},
    {"os", "what a program may reach are capabilities: `sh(..)`, `host`, `fs`, `sys`; paths are in `path`"},
    {"re", "a regular expression is made by `re(..)`; `matches`, `findAll`, `replace` take one"},
    {"open", "a file of this machine is read by `files(\"name\")`, or comes in as `stdin`"},
    {"isinstance", "`match x:` with arms `_: Int => ..` asks for a type"},
    {"typeof", "`reflect(x).type` is the type of a value, `:type x` shows it"},
    {"input", "`ask(\"question\")` asks for a line; `stdin` is the stream of all that come in: `for line in stdin: ..`"},
    {"end", "a block ends where its lines are indented less"},
    {"then", "a block follows `:`"},
    {"lambda", "a function as a value is written `x => ..`"},
    {"_", "a function as a value is written `x => ..`"},
    {"format", about_formats},
    {"sprintf", about_formats},
    {"match", about_matches},
    {"search", about_matches},
    {"quit", "`shell.exit(status)` ends the session; at a prompt also `:quit`"},
    {"ls", "`host.list(\"*\")` names files of this machine, `fs.ls()` stored ones; `sh(\"ls\")` runs the program"},
    {"cat", "`files(\"name\")` gives a file's lines; `sh(\"cat name\")` runs the program"},
    {"grep", "`xs | matches(r\"..\")` keeps the lines that match; `sh(\"grep ..\")` runs the program"},
    {"pwd", "write `host.folder()`"},
    {"cd", "paths begin at the folder that `host.folder()` names, and can be absolute"},
};

}  // namespace

std::string advice_for_empty(const Type* type) {
  const char* typed = type->kind == TypeKind::map ? "Map[String, Int] = [:]" : is_set(type) ? "Set[Int] = Set()" : "List[Int] = []";
  return std::string("write it where the value is made: `x: ") + typed + "`";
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
