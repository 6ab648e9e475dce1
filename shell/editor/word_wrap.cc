#include "shell/editor/word_wrap.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "kernel/data/width.h"

namespace m31::shell {

namespace {

constexpr std::size_t full_line_columns = 80;  // The author broke a longer line only because it was full.
constexpr std::size_t last_column_width_min = 20;

std::size_t indent_of(std::string_view line) { return std::min(line.find_first_not_of(' '), line.size()); }

// Returns the offset after the last gap of two or more spaces, or 0 if the line is not a row of a table.
std::size_t last_column_of(std::string_view line) {
  const std::size_t gap = line.rfind("  ");
  return gap == std::string_view::npos || gap < indent_of(line) ? 0 : gap + 2;
}

// Breaks the line only from the offset `keep` on, and indents its further parts by `hang` columns.
void add_wrapped(std::string_view line, std::size_t keep, std::size_t hang, std::size_t columns, std::string& to) {
  for (std::size_t at = 0, used = 0; at < line.size();) {
    const std::size_t word = line.find_first_not_of(' ', at);
    if (word == std::string_view::npos) break;
    const std::size_t end = std::min(line.find(' ', word), line.size());
    if (word > keep && used + data::display_width(line.substr(at, end - at)) > columns) {
      to.append("\n").append(hang, ' ');
      used = hang;
      at = word;
    }
    to += line.substr(at, end - at);
    used += data::display_width(line.substr(at, end - at));
    at = end;
  }
  to += '\n';
}

// A block is the lines between two empty ones.
void add_block(const std::vector<std::string_view>& block, std::size_t columns, std::string& to) {
  if (std::ranges::all_of(block, [&](std::string_view line) { return data::display_width(line) <= columns; })) {
    for (const std::string_view line : block) to.append(line) += '\n';
    return;
  }
  const bool is_prose = block.back().ends_with('.') || block.back().ends_with(':');
  std::size_t column = 0;
  for (std::size_t i = 0; i < block.size(); ++i) {
    std::string line(block[i]);
    const std::size_t indent = indent_of(line), own_column = last_column_of(line);
    // A cell that fills its column leaves a gap of only one space.
    const bool is_aligned = column > 0 && column < line.size() && line[column - 1] == ' ' && line[column] != ' ';
    if (own_column > 0 && (own_column > column || !is_aligned)) column = own_column;
    if (indent == 0 && own_column == 0 && !is_aligned) column = 0;
    std::size_t hang = is_prose && column == 0 ? indent : indent + 4;
    for (; column == 0 && i + 1 < block.size() && block[i].size() >= full_line_columns; ++i) {
      const std::size_t next_indent = indent_of(block[i + 1]);
      if (last_column_of(block[i + 1]) > 0 || next_indent < indent + !is_prose) break;
      line.append(" ") += block[i + 1].substr(next_indent);
      hang = next_indent;
    }
    const bool has_room = column > 0 && column + last_column_width_min <= columns;
    add_wrapped(line, has_room ? column : indent,
                has_room ? data::display_width(line.substr(0, column)) : std::min(hang, columns / 3), columns, to);
  }
}

}  // namespace

std::string wrap_at_words(std::string_view text, std::size_t columns) {
  const std::size_t listing = std::min(text.find("\n# "), text.size());
  std::string wrapped;
  std::vector<std::string_view> block;
  for (const auto line : std::views::split(text.substr(0, listing), '\n')) {
    if (!line.empty()) {
      block.emplace_back(line.begin(), line.end());
      continue;
    }
    add_block(block, columns, wrapped);
    block.clear();
    wrapped += '\n';
  }
  add_block(block, columns, wrapped);
  if (!wrapped.empty()) wrapped.pop_back();
  return wrapped.append(text.substr(listing));
}

}  // namespace m31::shell
