// Figures: numbers as people and spreadsheets write them, with a comma for decimals or marks between thousands. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kernel/data/cell_format.h"

namespace m31::data {

enum class Figure : std::uint8_t {
  none,     // no number in this notation
  plain,    // 12, and 12,5 where a comma marks decimals
  grouped,  // thousands are marked, and nothing else can be meant: 1.234,5 and 1.234.567
  unknown,  // 1.234 where a comma marks decimals: the point may mark them all the same
};

// `decimal`: the mark of decimals, a point or a comma. `number` is the figure with a point and without marks between
// thousands, never longer than the cell.
Figure read_figure(std::string_view cell, char decimal, std::string& number);

// Each currency has a number of its own. `any_sign` stands for several, or for (3.50) and 3.50- without a currency.
using FigureSign = std::uint8_t;
inline constexpr FigureSign no_sign = 0, percent_sign = 254, any_sign = 255;
bool implies_point(FigureSign sign);  // Returns whether amounts of this currency have no decimal comma.

// Reads a number that is formatted for people: $1,250, 12 EUR, (3.50) for a negative amount, or 12% for 0.12.
bool read_formatted(std::string_view cell, char decimal, CellNumber& number, FigureSign* sign = nullptr);
bool read_infinity(std::string_view cell, CellNumber& number);  // It reads inf, -Inf and Infinity.

// Does a cell say how much or when, or nothing? No column is named so.
bool is_figure(std::string_view cell);

}  // namespace m31::data
