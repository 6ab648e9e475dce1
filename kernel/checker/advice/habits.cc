#include "kernel/checker/advice/habits.h"

#include <algorithm>
#include <cctype>

namespace m31::types {
namespace {

struct Habit {
  enum class Form { synonym, rewrite, call, name, prefix } form;
  std::string_view names, text, kinds = {};
};

constexpr Habit habits[] = {
#define SYNONYM(names, name) {Habit::Form::synonym, names, name},
#define REWRITE(names, kinds, code) {Habit::Form::rewrite, names, code, kinds},
#define CALL_ADVICE(names, text) {Habit::Form::call, names, text},
#define NAME_ADVICE(names, text) {Habit::Form::name, names, text},
#define PREFIX(names, text) {Habit::Form::prefix, names, text},
#include "kernel/checker/advice/habits.def"
#undef SYNONYM
#undef REWRITE
#undef CALL_ADVICE
#undef NAME_ADVICE
#undef PREFIX
};

std::vector<const Habit*> habits_named(std::string_view name, Habit::Form form) {
  // These two also apply to variables and types, for which `Input` is not `input`.
  const bool is_exact = form == Habit::Form::name || form == Habit::Form::prefix;
  std::vector<const Habit*> found;
  for (const Habit& habit : habits)
    for (std::string_view rest = habit.form == form ? habit.names : ""; !rest.empty();) {
      const std::string_view each = rest.substr(0, rest.find(' '));
      if (is_exact ? each == name : is_spelled_alike(each, name)) found.push_back(&habit);
      rest.remove_prefix(std::min(each.size() + 1, rest.size()));
    }
  return found;
}

std::string_view text_of_habit(std::string_view name, Habit::Form form) {
  const std::vector<const Habit*> found = habits_named(name, form);
  return found.empty() ? std::string_view() : found[0]->text;
}

std::string name_for_kind(char kind) {
  constexpr std::pair<std::string_view, std::string_view> names[] = {{"s", "s"}, {"i", "n"},   {"lBPN", "xs"},
                                                                     {"m", "m"}, {"t", "set"}, {"pg", "f"},
                                                                     {"w", "t"}, {"S", "tx"},  {"R", "rx"}};
  for (const auto& [kinds, name] : names)
    if (kinds.contains(kind)) return std::string(name);
  return "x";
}

}  // namespace

bool is_spelled_alike(std::string_view a, std::string_view b) {
  // A leading underscore marks a private name, so it is significant.
  if (a.starts_with('_') != b.starts_with('_')) return false;
  for (;; a.remove_prefix(1), b.remove_prefix(1)) {
    while (a.starts_with('_')) a.remove_prefix(1);
    while (b.starts_with('_')) b.remove_prefix(1);
    if (a.empty() || b.empty()) return a.empty() && b.empty();
    if (std::tolower(static_cast<unsigned char>(a[0])) != std::tolower(static_cast<unsigned char>(b[0]))) return false;
  }
}

std::string as_operand(std::string_view code) {
  int depth = 0;
  bool is_quoted = false, is_simple = true;
  for (std::size_t i = 0; i < code.size(); ++i) {
    const char c = code[i];
    if (is_quoted && c == '\\') ++i;
    if (c == '"') is_quoted = !is_quoted;
    if (is_quoted) continue;
    depth += std::string_view("([{").contains(c) - std::string_view(")]}").contains(c);
    if (depth == 0 && (std::string_view(" +-*/%|<>=").contains(c) || code.substr(i, 2) == "..")) is_simple = false;
  }
  return is_simple ? std::string(code) : "(" + std::string(code) + ")";
}

std::string Rewrite::applied_to(std::span<const std::string> arguments) const {
  std::string made;
  for (std::size_t i = 0; i < code.size(); ++i) {
    if (code[i] != '$' || i + 1 == code.size() || code[i + 1] < '1' || code[i + 1] > '9') {
      made += code[i];
      continue;
    }
    const std::string& argument = arguments[static_cast<std::size_t>(code[++i] - '1')];
    // Other languages count some things from 1, and `m[0]` reads better than `m[1 - 1]`.
    if (argument.size() == 1 && argument[0] >= '1' && argument[0] <= '9' && code.substr(i + 1).starts_with(" - 1]")) {
      made += static_cast<char>(argument[0] - 1);
      i += std::string_view(" - 1").size();
      continue;
    }
    const bool is_delimited = (made.ends_with('(') || made.ends_with('[') || made.ends_with(", ")) &&
                              i + 1 < code.size() && std::string_view(",)]").contains(code[i + 1]);
    made += is_delimited ? argument : as_operand(argument);
  }
  return made;
}

std::string Rewrite::example() const {
  std::vector<std::string> names;
  for (const char kind : kinds) {
    const std::string name = name_for_kind(kind);
    names.push_back(std::ranges::count(names, name) ? name + std::to_string(names.size() + 1) : name);
  }
  return applied_to(names);
}

std::vector<std::string_view> synonyms_of(std::string_view name) {
  std::vector<std::string_view> found;
  for (const Habit* habit : habits_named(name, Habit::Form::synonym)) found.push_back(habit->text);
  return found;
}

std::vector<Rewrite> rewrites_of(std::string_view name) {
  std::vector<Rewrite> found;
  for (const Habit* habit : habits_named(name, Habit::Form::rewrite)) found.push_back({habit->kinds, habit->text});
  return found;
}

std::string_view advice_for_call(std::string_view name) { return text_of_habit(name, Habit::Form::call); }
std::string_view advice_for_name(std::string_view name) { return text_of_habit(name, Habit::Form::name); }
std::string_view advice_for_prefix(std::string_view name) { return text_of_habit(name, Habit::Form::prefix); }

}  // namespace m31::types
