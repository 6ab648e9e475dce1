#include "kernel/data/text_canvas.h"

#include <algorithm>

#include "kernel/data/width.h"

namespace m31::data {

std::string in_color(std::string_view text, std::size_t color, bool has_color) {
  if (!has_color || text.empty()) return std::string(text);
  return text_colors[color % text_color_count] + std::string(text) + "\x1b[0m";
}

std::string padded(std::string text, std::size_t columns, bool to_right) {
  text = cut_to_width(std::move(text), columns);
  const std::string room(columns - std::min(columns, display_width(text)), ' ');
  return to_right ? room + text : text + room;
}

TextCanvas::TextCanvas(std::size_t columns, std::size_t rows, bool is_braille)
    : columns_(columns), rows_(rows), is_braille_(is_braille), cells_(columns * rows) {}

const char* TextCanvas::mark(std::size_t series) {
  constexpr const char* marks[] = {"•", "×", "+", "o", "*", "#"};
  return marks[series % std::size(marks)];
}

void TextCanvas::dot(std::size_t column, std::size_t row, std::size_t series) {
  // Bits of U+2800 by column and row from above.
  constexpr unsigned char bits[2][4] = {{0x01, 0x02, 0x04, 0x40}, {0x08, 0x10, 0x20, 0x80}};
  const std::size_t from_above = dot_rows() - 1 - row;
  Cell& cell = is_braille_ ? cells_[from_above / 4 * columns_ + column / 2] : cells_[from_above * columns_ + column];
  cell.dots = static_cast<unsigned char>(cell.dots | (is_braille_ ? bits[column % 2][from_above % 4] : 1));
  cell.series = static_cast<std::uint8_t>(series % 250);
}

void TextCanvas::stroke(std::size_t column, std::size_t row, std::size_t to_column, std::size_t to_row, std::size_t series) {
  const auto across = static_cast<double>(to_column) - static_cast<double>(column), up = static_cast<double>(to_row) - static_cast<double>(row);
  const auto steps = static_cast<std::size_t>(std::max({std::abs(across), std::abs(up), 1.0}));
  for (std::size_t i = 0; i <= steps; ++i) {
    const double part = static_cast<double>(i) / static_cast<double>(steps);
    dot(static_cast<std::size_t>(std::lround(static_cast<double>(column) + part * across)), static_cast<std::size_t>(std::lround(static_cast<double>(row) + part * up)), series);
  }
}

std::string TextCanvas::row(std::size_t row, bool has_color) const {
  std::string text;
  std::size_t blanks = 0, color = SIZE_MAX;
  for (std::size_t i = 0; i < columns_; ++i) {
    const Cell& cell = cells_[(rows_ - 1 - row) * columns_ + i];
    if (cell.dots == 0) {
      ++blanks;
      continue;
    }
    text.append(std::exchange(blanks, 0), ' ');
    if (has_color && color != cell.series) text += text_colors[cell.series % text_color_count];
    color = cell.series;
    if (is_braille_) text += {static_cast<char>(0xe2), static_cast<char>(0xa0 | cell.dots >> 6), static_cast<char>(0x80 | (cell.dots & 0x3f))};
    else text += mark(cell.series);
  }
  if (has_color && color != SIZE_MAX) text += "\x1b[0m";
  return text;
}

std::vector<Mark> marks_of(const Scale& scale, std::size_t columns) {
  std::vector<Mark> marks;
  for (double tick : scale.ticks)
    marks.push_back({static_cast<std::size_t>(std::lround(scale.part(tick) * static_cast<double>(columns - 1))), scale.text(tick)});
  return marks;
}

std::string ruler(std::size_t indent, std::size_t columns, const std::vector<Mark>& marks) {
  std::vector<bool> is_marked(columns);
  std::string said;
  std::size_t used = 0;                          // columns of `said`, which begins one column left of the area
  for (const Mark& mark : marks) {
    const std::size_t wide = display_width(mark.text);
    const std::size_t middle = mark.column + 1 + indent;
    std::size_t at = middle - std::min(middle, wide / 2);
    if (at + wide > indent + 1 + columns) at = indent + 1 + columns - std::min(indent + 1 + columns, wide);
    if (used > 0 && at < used + 1) continue;     // no room beside the one before
    is_marked[mark.column] = true;
    said.append(at - std::min(at, used), ' ');
    said += mark.text;
    used = std::max(at, used) + wide;
  }
  std::string line(indent, ' ');
  line += "└";
  for (bool each : is_marked) line += each ? "┬" : "─";
  return line + "\n" + said + "\n";
}

}  // namespace m31::data
