#include "kernel/data/formula_guard.h"

#include <algorithm>

namespace m31::data {

// After a sign, a formula needs `(` to call a function, and `|` or `!` to reach a program or another file.
bool needs_formula_guard(std::string_view cell) {
  while (cell.starts_with('\'')) cell.remove_prefix(1);
  while (!cell.empty() && static_cast<unsigned char>(cell[0]) <= ' ') cell.remove_prefix(1);
  if (cell.starts_with('=')) return true;
  if (!cell.starts_with('+') && !cell.starts_with('-') && !cell.starts_with('@')) return false;
  if (std::ranges::any_of(cell, [](char c) { return c == '|' || c == '!'; })) return true;
  const std::size_t bracket = cell.rfind('(');
  if (bracket == std::string_view::npos) return false;
  const bool is_telephone_number = cell[0] == '+' && cell.find_first_not_of("0123456789 ()-./", 1) > bracket;
  return !is_telephone_number;
}

bool is_formula_without_quotes(std::string_view cell) {
  if (needs_formula_guard(cell)) return true;
  for (auto begin = cell.begin();; ++begin) {
    const auto end = std::find_if(begin, cell.end(), [](char c) { return c == ',' || c == ';'; });
    if (begin != end && needs_formula_guard({begin + (*begin == '"' ? 1 : 0), end})) return true;
    if (end == cell.end()) return false;
    begin = end;
  }
}

}  // namespace m31::data
