// A spreadsheet evaluates some cells of CSV and TSV as formulas. Writers put an apostrophe before those, and readers
// remove it. A cell that has apostrophes before a formula gets one more, so that each cell is read back unchanged.
#pragma once

#include <cstdint>
#include <string_view>

namespace m31::data {

// These are the values of the argument `spreadsheet`: None, False and True.
enum class FormulaGuard : std::uint8_t { narrow, off, wide, last = wide };
constexpr FormulaGuard formula_guard_of(bool is_given, bool spreadsheet) {
  return !is_given ? FormulaGuard::narrow : spreadsheet ? FormulaGuard::wide : FormulaGuard::off;
}

// Stored files depend on this rule, so it must not change.
bool needs_formula_guard(std::string_view cell);

// Returns whether a spreadsheet may find a formula in a cell of TSV that is not quoted. It may also split the cell at
// commas and semicolons, and remove the quotes around each part.
bool is_formula_without_quotes(std::string_view cell);

inline std::string_view without_formula_guard(std::string_view cell) {
  if (cell.starts_with('\'') && needs_formula_guard(cell)) [[unlikely]]
    cell.remove_prefix(1);
  return cell;
}

}  // namespace m31::data
